import { expect, test } from 'vitest'
import { ApplyPace } from '../../src/mvcc/apply-pace.ts'
import type { Watcher, WatcherStream } from '../../src/mvcc/watcher.ts'

const SHARE = 8 * 1024
const BEHIND = [{ state: 'stalled' } as Watcher]

function paceWith(readers: number): { pace: ApplyPace; streams: WatcherStream[] } {
  const pace = new ApplyPace()
  const streams = Array.from({ length: readers }, () => ({}) as WatcherStream)
  for (const stream of streams) pace.onDrained(stream, BEHIND)
  return { pace, streams }
}

test.each([
  [1, 0, Infinity],
  [0, 5, Infinity],
  [1, 5, SHARE],
  [1000, 1000, 1000 * SHARE],
])(
  'with %i reading streams and %i watchers behind, a turn applies %d bytes',
  (readers, slow, bytes) => {
    expect(paceWith(readers).pace.takeTurn(slow, 0, 0)).toBe(bytes)
  },
)

test('a large value takes the shares of several turns', () => {
  const { pace } = paceWith(1)
  pace.onWritten(3 * SHARE)
  expect([1, 2, 3].map(() => pace.takeTurn(1, 0, 0))).toEqual([0, 0, SHARE])
})

test('a slow or closed stream no longer shortens the turns', () => {
  const { pace, streams } = paceWith(2)
  pace.onWritten(2 ** 22)
  expect(pace.takeTurn(2, 0, 0)).toBe(Infinity)
  pace.onDrained(streams[0]!, BEHIND)
  expect(pace.takeTurn(2, 0, 0)).toBe(SHARE)
  pace.onClosed(streams[0]!)
  expect(pace.takeTurn(1, 0, 0)).toBe(Infinity)
})

test.each([
  [0, 0.8],
  [100, 10],
])('with a backlog of %i MiB, each turn of 50 ms may apply %d MiB', (backlog, allowed) => {
  const { pace } = paceWith(1)
  for (const nowMs of [50, 100]) {
    expect(pace.takeTurn(1, backlog * 2 ** 20, nowMs) / 2 ** 20).toBeCloseTo(allowed)
  }
})
