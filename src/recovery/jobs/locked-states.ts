/**
 * Finds the retained states whose key a member no longer has. `keyProblem` covers the newest state.
 */

import type { BackupStore } from '../../backup/stores/backup-store.ts'
import { familyOf } from '../../backup/chain/catalog.ts'
import { keyPeriodsOf, type KeyPeriod } from '../../backup/encryption/key-periods.ts'
import type { Outlook } from './restore-problem.ts'

export interface LockedPeriod extends KeyPeriod {
  /** One of the members that lack the key. */
  readonly member: string
}

export async function lockedPeriods(
  store: BackupStore,
  { facts, survey: { catalog, notes } }: Outlook,
  peerKeys: ReadonlyMap<string, readonly string[]>,
): Promise<LockedPeriod[]> {
  const sharers = [...peerKeys].filter(([name]) =>
    notes.some((note) => note.clusterId === facts.clusterId && note.name === name),
  )
  const own = [facts.name, (await store.keys?.held()) ?? []] as const
  // A member without any key has had its encryption turned off on purpose.
  const keyedMembers = [own, ...sharers].filter(([, keys]) => keys.length > 0)
  const family = familyOf(catalog, facts.clusterId)
  const timelines = catalog.lineages.flatMap((one) => (one.family === family ? one.timelines : []))
  return (await keyPeriodsOf(store, timelines)).flatMap((period) => {
    const [member] = keyedMembers.find(([, keys]) => !keys.includes(period.key)) ?? []
    const isCurrent = store.keys?.needed().some((start) => period.key.startsWith(start)) === true
    return member === undefined || isCurrent ? [] : { ...period, member }
  })
}
