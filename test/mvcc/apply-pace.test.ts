import { expect, test } from 'vitest'
import { ApplyPace } from '../../src/mvcc/apply-pace.ts'
import type { Watcher, WatcherStream } from '../../src/mvcc/watcher.ts'

const SHARE = 8 * 1024
const BEHIND = [{ state: 'stalled', next: 1 } as Watcher]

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

test('a stopped or closed stream no longer shortens the turns', () => {
  const { pace, streams } = paceWith(2)
  pace.onClosed(streams[0]!)
  expect(pace.takeTurn(2, 0, 0)).toBe(SHARE)
  pace.onWritten(2 ** 22)
  expect(pace.takeTurn(2, 0, 0)).toBe(Infinity)
})

/** Returns the share of 10,000 revisions of 64 KiB that are applied in short turns. */
function pacedShare(takenAt: (revision: number) => number): number {
  const pace = new ApplyPace()
  const stream = {} as WatcherStream
  const watcher = { state: 'stalled', next: 1 } as Watcher
  let paced = 0
  for (let revision = 1; revision <= 10_000; revision++) {
    pace.onDrained(stream, [watcher])
    if (pace.takeTurn(1, 0, 0) < Infinity) paced++
    pace.onWritten(2 ** 16)
    watcher.next += takenAt(revision)
  }
  return paced / 10_000
}

test('a watcher that keeps up keeps the short turns', () => {
  expect(pacedShare(() => 1)).toBe(1)
})

test('a watcher that drains its queue often, but falls ever further behind, rarely gets short turns', () => {
  expect(pacedShare((revision) => revision % 2)).toBeLessThan(0.05)
})

test('a watcher that pauses briefly soon gets short turns again', () => {
  const share = pacedShare((revision) => (revision > 5000 && revision < 5050 ? 0 : 1))
  expect(share).toBeLessThan(1)
  expect(share).toBeGreaterThan(0.97)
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
