/**
 * Finds out what a copy of the cluster's volumes has saved, and the cluster lacks. Two versions have
 * the same revision if its time is equal, because that time is part of the Raft entry.
 */

import { orderOfUsers } from '../../auth/auth-state.ts'
import { headOf, type Lineage, type Timeline } from '../../backup/chain/catalog.ts'
import { decodeLog, stampsOf } from '../../backup/chain/log-format.ts'
import { isBeyond } from '../../backup/chain/position.ts'
import { latestNote } from '../../backup/member-notes.ts'
import { decodeUsersVersion } from '../../backup/users-version.ts'
import type { KnownRepository } from '../../server/apply/known-repositories.ts'
import type { OwnFacts } from '../ports.ts'
import { knownRepository, type HolderParts } from './ownership-holder.ts'
import { isOwnNumber } from './repository-standing.ts'
import type { Survey } from './repository-survey.ts'

/** Leases expire without any client. Everything that cannot be ruled out counts as `writes`. */
export type CopyChanges = 'none' | 'expiries' | 'writes'

/** Returns undefined unless a copy has taken a number, and the cluster has not yet accepted that loss. */
export async function changesOfCopy(
  parts: HolderParts,
  survey: Survey,
  facts: OwnFacts,
): Promise<CopyChanges | undefined> {
  const { owner, catalog } = survey
  const known = knownRepository(facts, owner?.id)
  if (owner?.owner !== facts.clusterId || known === undefined || known.isContested) return undefined
  if (known.number === 0 || owner.number <= known.number || isOwnNumber(owner, known))
    return undefined
  if (hasOtherMembers(survey, facts) || (await mayHaveNewerUsers(parts, survey))) return 'writes'
  const head = headOf(catalog, facts.clusterId)
  if (head === undefined) return 'none'
  if (!continuesFrom(head, known)) return 'writes'
  return changesAfter(known.savedRevision, head.last, parts, facts).catch(() => 'writes' as const)
}

/** A survivor with --force-new-cluster has replaced the other members, even before its first write. */
function hasOtherMembers({ notes }: Survey, { clusterId, members }: OwnFacts): boolean {
  return (latestNote(notes, clusterId)?.members ?? members).length !== members.length
}

async function mayHaveNewerUsers({ member }: HolderParts, { newest }: Survey): Promise<boolean> {
  if (newest.kind !== 'saved') return newest.kind !== 'none'
  if (newest.damage !== undefined) return true
  const own = decodeUsersVersion(await member.usersVersion())
  return own === undefined || (newest.usersOrder ?? 0) > orderOfUsers(own)
}

function continuesFrom({ timelines }: Lineage, known: KnownRepository): boolean {
  const saved = { revision: known.savedRevision, timeMs: known.savedTimeMs }
  const ranges = timelines.flatMap((timeline) => timeline.ranges)
  return saved.revision === 0 || ranges.some(({ from }) => !isBeyond(from, saved))
}

/** Reads the log backwards, down to a revision that both have or that a client of the copy wrote. */
async function changesAfter(
  savedRevision: number,
  { end, log }: Timeline,
  { store, member }: HolderParts,
  facts: OwnFacts,
): Promise<CopyChanges> {
  let changes: CopyChanges = 'none'
  let { revision } = end
  for (const { name, from, to } of log.toReversed()) {
    if (revision <= Math.max(from.revision, savedRevision) || revision > to.revision) continue
    const { entries } = decodeLog(name, await store.read(name))
    const stamps = entries.flatMap((entry) => (entry.type === 'revisions' ? stampsOf(entry) : []))
    for (; revision > Math.max(from.revision, savedRevision); revision--) {
      const stamp = stamps[revision - from.revision - 1]
      if (stamp === undefined) return 'writes'
      const [, , timeMs, user] = stamp
      if (revision <= facts.revision && timeMs === (await member.timeOf(revision))) return changes
      if (user !== null) return 'writes'
      changes = 'expiries'
    }
  }
  // A snapshot has no times. If its revision is another than the cluster's, the backup finds a rollback.
  return revision <= facts.revision ? changes : 'writes'
}
