import { expect, test } from 'vitest'

import { COMMIT_DELAY_MS, CommitDelay } from '../../../src/server/consensus/commit-delay.ts'

/**
 * Makes writes at this interval, and returns which would be delayed, given the result of each
 * delay.
 */
function waits(delay: CommitDelay, count: number, gapMs: number, isWasted: boolean): number[] {
  const waited: number[] = []
  for (let write = 0; write < count; write++) {
    delay.onWrite(write * gapMs)
    if (!delay.isLikely) continue
    waited.push(write)
    if (isWasted) delay.onWasted()
    else delay.onUseful()
  }
  return waited
}

test('does not delay the commits of rare writes', () => {
  expect(waits(new CommitDelay(), 10, COMMIT_DELAY_MS, false)).toEqual([])
})

test('delays the commits of frequent writes, from the second write on', () => {
  expect(waits(new CommitDelay(), 5, COMMIT_DELAY_MS / 2, false)).toEqual([1, 2, 3, 4])
})

test('backs off after wasted delays, but never stops trying', () => {
  const delay = new CommitDelay()
  expect(waits(delay, 40, 1, true)).toEqual([1, 3, 6, 11, 20, 37])
  const later = waits(delay, 3000, 1, true)
  const distances = later.slice(1).map((write, i) => write - (later[i] ?? 0))
  expect(new Set(distances.slice(-5))).toEqual(new Set([257]))
})

test('one useful delay resets the backoff', () => {
  const delay = new CommitDelay()
  waits(delay, 40, 1, true)
  while (!delay.isLikely) delay.onWrite(0)
  delay.onUseful()
  expect(waits(delay, 7, 1, true)).toEqual([0, 2, 5])
})
