import { beforeEach, expect, test } from 'vitest'
import { RecentFigures } from '../../../src/server/monitoring/recent-figures.ts'
import { ManualClock } from '../support/doubles.ts'

const TICK_MS = 100
/** The wall time when the monotonic clock is at 0. */
const START_MS = 1_800_000_000_000

let clock: ManualClock
let revision: number
let reads: number
let figures: RecentFigures
let beginMs: number

beforeEach(() => {
  clock = new ManualClock()
  beginMs = START_MS + clock.nowMs()
  revision = 10
  reads = 0
  figures = new RecentFigures({
    clock,
    wallMs: () => START_MS + clock.nowMs(),
    revision: () => revision,
    reads: () => reads,
  })
  figures.tick(TICK_MS)
})

/** Returns the wall time `ticks` after the start. */
function timeAfter(ticks: number): number {
  return beginMs + ticks * TICK_MS
}

function pass(ticks: number, each: () => void = () => undefined): void {
  for (let i = 0; i < ticks; i++) {
    clock.advance(TICK_MS)
    each()
    figures.tick(TICK_MS)
  }
}

test('each second records writes, reads, the slowest sync and the longest delay', () => {
  pass(10)
  pass(10, () => {
    revision += 3
    reads += 5
    figures.noteSync(0.002)
  })
  figures.noteSync(0.25)
  clock.advance(700)
  figures.tick(TICK_MS)
  pass(10)
  expect(figures.seconds[1]).toEqual({ writes: 30, reads: 50, syncMs: 2, delayMs: 0 })
  expect(figures.seconds[2]).toMatchObject({ writes: 0, syncMs: 250, delayMs: 600 })
})

test('five minutes are kept', () => {
  pass(10 * 400)
  expect(figures.seconds).toHaveLength(300)
})

test('the time of a revision is known if this process saw it happen', () => {
  pass(5)
  revision = 12
  pass(5)
  expect(figures.timeOf(10)).toBeUndefined()
  expect(figures.timeOf(11)).toBe(timeAfter(6))
  expect(figures.timeOf(12)).toBe(timeAfter(6))
  expect(figures.timeOf(13)).toBeUndefined()
})

test('a revision since the last heartbeat gets the current time', () => {
  pass(5)
  revision = 12
  expect(figures.timeOf(12)).toBe(timeAfter(5))
  expect(figures.timeOf(13)).toBeUndefined()
})

test('replayed and installed revisions have no time', () => {
  revision = 5000
  figures.forgetTimes()
  pass(11)
  revision++
  pass(1)
  expect(figures.timeOf(5000)).toBeUndefined()
  expect(figures.timeOf(5001)).toBe(timeAfter(12))
  expect(figures.seconds[0]?.writes).toBe(0)
})

test('marks are thinned out over days and stay in order', () => {
  pass(50_000, () => revision++)
  let before = 0
  for (let asked = 11; asked <= revision; asked += 1000) {
    const time = figures.timeOf(asked) ?? 0
    expect(time).toBeGreaterThanOrEqual(before)
    const trueMs = timeAfter(asked - 10)
    expect(time).toBeGreaterThanOrEqual(trueMs)
    // The error is at most a twentieth of the age.
    expect(time - trueMs).toBeLessThanOrEqual(TICK_MS * (1 + (revision - asked) / 20))
    before = time
  }
})
