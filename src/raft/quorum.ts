/** Majority arithmetic, as pure functions over lists of voters. */

import type { MemberId } from './types.ts'

export type VoteResult = 'won' | 'lost' | 'pending'

/** Any two sets of this many voters overlap. */
export function majority(count: number): number {
  return Math.floor(count / 2) + 1
}

/**
 * Returns the highest index that a majority has acknowledged: 7 for five voters at 9, 8, 7, 4 and
 * 2. With no voters it returns the largest index.
 */
export function committedIndex(
  voters: readonly MemberId[],
  acked: (id: MemberId) => number,
): number {
  if (voters.length === 0) return Number.MAX_SAFE_INTEGER
  // This runs for every acknowledgement, and sorting even three numbers allocates a kilobyte.
  let committed = 0
  for (const id of voters) {
    const index = acked(id)
    let count = 0
    for (const other of voters) if (acked(other) >= index) count++
    if (count >= majority(voters.length)) committed = Math.max(committed, index)
  }
  return committed
}

/** An election is lost as soon as the missing votes cannot change the result. */
export function voteResult(
  voters: readonly MemberId[],
  votes: ReadonlyMap<MemberId, boolean>,
): VoteResult {
  let granted = 0
  let missing = 0
  for (const id of voters) {
    const vote = votes.get(id)
    if (vote === undefined) missing++
    else if (vote) granted++
  }
  const needed = majority(voters.length)
  if (granted >= needed || voters.length === 0) return 'won'
  return granted + missing >= needed ? 'pending' : 'lost'
}
