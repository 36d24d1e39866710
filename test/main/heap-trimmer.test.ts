import { expect, test, vi } from 'vitest'
import { HeapTrimmer } from '../../src/main/heap-trimmer.ts'
import { ManualClock } from '../server/support/doubles.ts'

function newTrimmer() {
  const clock = new ManualClock()
  const release = vi.fn(() => clock.advance(100))
  const trimmer = new HeapTrimmer(clock, release)
  /** Returns the number of releases so far. */
  const trimAfter = (...heapMibs: number[]): number => {
    for (const mib of heapMibs) trimmer.onSample(mib * 2 ** 20)
    trimmer.trim()
    return release.mock.calls.length
  }
  return { clock, trimAfter }
}

test.each([
  [51, 40, 1],
  [50, 40, 0],
  [400, 128, 1],
  [400, 129, 0],
])('a heap that shrinks from %d to %d MiB is trimmed %d times', (peak, now, count) => {
  expect(newTrimmer().trimAfter(peak, now)).toBe(count)
})

test('trims for at most a fiftieth of the time, and once for each drop', () => {
  const { clock, trimAfter } = newTrimmer()
  expect([trimAfter(80, 40), trimAfter(80, 40)]).toEqual([1, 1])
  clock.advance(4900)
  expect(trimAfter(40)).toBe(2)
  clock.advance(4900)
  expect(trimAfter(40)).toBe(2)
})
