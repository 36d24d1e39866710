import { expect, test } from 'vitest'

import { LoneWriter } from '../../../src/server/consensus/lone-writer.ts'

/**
 * Returns which of `count` writes may block the thread. `write` gives each one's calls and
 * duration.
 */
function blocking(count: number, write: (at: number) => readonly [calls: number, ms: number]) {
  const writer = new LoneWriter()
  let callCount = 0
  return Array.from({ length: count }, (_, at) => {
    const [calls, ms] = write(at)
    callCount += calls
    const isAlone = writer.isAlone(callCount)
    writer.onWritten(ms)
    return isAlone ? at : -1
  }).filter((at) => at >= 0)
}

test('detects a lone writer after 16 fast writes', () => {
  expect(blocking(19, () => [1, 0.1])).toEqual([16, 17, 18])
  expect(blocking(18, () => [0, 0.1])).toEqual([16, 17])
})

test('another call moves the next 16 writes off the main thread', () => {
  expect(blocking(40, (at) => [at === 18 ? 2 : 1, 0.1])).toEqual([16, 17, 34, 35, 36, 37, 38, 39])
})

test('a slow write moves the next 16 writes off the main thread', () => {
  expect(blocking(36, (at) => [1, at === 17 ? 1 : 0.9])).toEqual([16, 17, 34, 35])
})

test('never blocks the thread with two clients or a slow disk', () => {
  expect(blocking(100, () => [2, 0.1])).toEqual([])
  expect(blocking(100, () => [1, 1.1])).toEqual([])
})
