import { afterEach, expect, test, vi } from 'vitest'

import { limitedRetries, Retries } from '../../../src/client/retries/retries.ts'
import { ONE_SERVER, RetryPauses } from '../../../src/client/retries/retry-pauses.ts'

afterEach(() => void vi.restoreAllMocks())

test('pauses begin once every server has failed, and double up to a second', () => {
  const pauses = new RetryPauses({ serverCount: 3 })
  const all = Array.from({ length: 10 }, () => pauses.nextMs())
  expect(all).toEqual([0, 0, 25, 50, 100, 200, 400, 800, 1000, 1000])
  pauses.reset()
  expect(pauses.nextMs()).toBe(0)
})

test('a long attempt starts a new outage, but a long pause does not', () => {
  let nowMs = 0
  const pauses = new RetryPauses(ONE_SERVER, { firstMs: 200, steadyMs: 100, nowMs: () => nowMs })
  const afterAttempt = (tookMs: number): number => {
    nowMs += tookMs
    const pauseMs = pauses.nextMs()
    nowMs += pauseMs
    return pauseMs
  }
  expect([0, 100, 100, 101, 0].map(afterAttempt)).toEqual([200, 400, 800, 200, 400])
})

test('limited retries end after their last attempt, however long each lasts', async () => {
  let nowMs = 0
  vi.spyOn(performance, 'now').mockImplementation(() => (nowMs += 600_000))
  const error = new Error('unavailable')
  const retries = limitedRetries(3, () => true)
  await retries.pauseAfter(error)
  await retries.pauseAfter(error)
  await expect(retries.pauseAfter(error)).rejects.toBe(error)
})

test('reports each new cause of an outage once, unless the outage is brief', async () => {
  let nowMs = 0
  vi.spyOn(performance, 'now').mockImplementation(() => nowMs)
  const reported: unknown[] = []
  const onBreak = (error: unknown): void => void reported.push(error)
  const retries = new Retries({ serverCount: 99 }, { mayRetry: () => true, onBreak })
  for (const cause of ['stopped', 'no leader']) await retries.pauseAfter(cause)
  nowMs += 3000
  for (const cause of ['refused at :1', 'bad CA', 'refused at :2']) await retries.pauseAfter(cause)
  retries.reset()
  await retries.pauseAfter('bad CA')
  expect(reported).toEqual(['stopped', 'refused at :1', 'bad CA', 'bad CA'])
})
