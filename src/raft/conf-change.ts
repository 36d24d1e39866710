/**
 * Membership changes as pure functions (thesis §4.1). A change adds or removes at most one voter,
 * so every majority before it overlaps every majority after it:
 *
 *   (1 2 3) needs 2 votes  --add 4-->  (1 2 3 4) needs 3, so at least 2 of the old voters
 */

import type { ConfChange, ConfState, MemberId } from './types.ts'

export type ConfChangeResult =
  | { readonly ok: true; readonly confState: ConfState }
  | { readonly ok: false; readonly error: 'no-voters' }

/** Both lists of the result are sorted. */
export function nextConfState(state: ConfState, { type, id }: ConfChange): ConfChangeResult {
  const voters = state.voters.filter((other) => other !== id)
  const learners = state.learners.filter((other) => other !== id)
  if (type === 'add-voter') voters.push(id)
  else if (type === 'add-learner') learners.push(id)
  if (voters.length === 0) return { ok: false, error: 'no-voters' }
  return { ok: true, confState: { voters: voters.sort(), learners: learners.sort() } }
}

/** No member appears twice, and only the empty configuration before bootstrap has no voters. */
export function isValidConfState(state: ConfState): boolean {
  const members = membersOf(state)
  if (members.includes('') || new Set(members).size < members.length) return false
  return state.voters.length > 0 || members.length === 0
}

/** Returns voters and learners, sorted by id. */
export function membersOf({ voters, learners }: ConfState): MemberId[] {
  return [...voters, ...learners].sort()
}
