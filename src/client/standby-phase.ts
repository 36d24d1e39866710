/** Recognizes a standby by a member's status. */

import { StandbyPhase, type StatusResponse } from '../codec/generated/etcdserverpb.ts'

/** Release 0.3.0 has no field for the phase. It lists one of these texts among its errors. */
const OLD_FOLLOWING = 'etcdserver: this cluster is a read-only standby:'
const OLD_HOLDING_LEASES = 'etcdserver: the leases of the former source do not expire:'

/** Returns undefined for an ordinary cluster. */
export function standbyPhaseOf({
  standbyPhase,
  errors,
}: StatusResponse): 'following' | 'holding-leases' | undefined {
  const lists = (start: string): boolean => errors.some((text) => text.startsWith(start))
  if (standbyPhase === StandbyPhase.FOLLOWING || lists(OLD_FOLLOWING)) return 'following'
  const holdsLeases = standbyPhase === StandbyPhase.HOLDING_LEASES || lists(OLD_HOLDING_LEASES)
  return holdsLeases ? 'holding-leases' : undefined
}
