/**
 * Every member with --backup-to leaves a note in its place, which lists the cluster's members. Only
 * the leader writes revisions, so a place that lacks a member's note may lack the newest ones.
 *
 *     quorate-CLUSTER-MEMBER.member
 */

import type { BackupStore } from './backup-store.ts'

export interface MemberNote {
  readonly clusterId: string
  readonly memberId: string
  readonly name: string
  /** The names of the members that had started by `appliedIndex`. */
  readonly members: readonly string[]
  readonly appliedIndex: number
}

const NAME = /^quorate-[0-9a-f]{16}-[0-9a-f]{16}\.member$/

export function writeNote(store: BackupStore, note: MemberNote): Promise<void> {
  const name = `quorate-${note.clusterId}-${note.memberId}.member`
  return store.write(name, Buffer.from(`${JSON.stringify(note)}\n`))
}

export async function readNotes(store: BackupStore): Promise<MemberNote[]> {
  const notes: MemberNote[] = []
  for (const { name } of await store.list('quorate-')) {
    if (!NAME.test(name)) continue
    const note = parseNote(String(await store.read(name)))
    if (note === undefined) throw new Error(`${store.locationOf(name)} is damaged; remove it`)
    notes.push(note)
  }
  return notes
}

/** Returns a cluster's last known members, and those of them that do not write to this place. */
export function membersOf(
  notes: readonly MemberNote[],
  clusterId: string,
): { readonly members: readonly string[]; readonly elsewhere: readonly string[] } {
  const own = notes.filter((note) => note.clusterId === clusterId)
  const { members = [] } = own.toSorted((a, b) => b.appliedIndex - a.appliedIndex)[0] ?? {}
  return { members, elsewhere: members.filter((name) => !own.some((note) => note.name === name)) }
}

function parseNote(text: string): MemberNote | undefined {
  try {
    const note = JSON.parse(text) as MemberNote
    return Array.isArray(note.members) ? note : undefined
  } catch {
    return undefined
  }
}
