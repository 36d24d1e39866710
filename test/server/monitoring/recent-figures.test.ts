import { beforeEach, expect, test } from 'vitest'
import { RecentFigures } from '../../../src/server/monitoring/recent-figures.ts'
import { ManualClock } from '../support/doubles.ts'

const TICK_MS = 100

let clock: ManualClock
let revision: number
let reads: number
let figures: RecentFigures

beforeEach(() => {
  clock = new ManualClock()
  revision = 10
  reads = 0
  figures = new RecentFigures({
    clock,
    revision: () => revision,
    reads: () => reads,
  })
  figures.tick(TICK_MS)
})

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
  expect(figures.seconds[1]).toEqual({
    lengthMs: 1000,
    writes: 30,
    reads: 50,
    syncMs: 2,
    delayMs: 0,
  })
  expect(figures.seconds[2]).toMatchObject({ writes: 0, syncMs: 250, delayMs: 600 })
})

test('five minutes are kept', () => {
  pass(10 * 400)
  expect(figures.seconds).toHaveLength(300)
})

test('replayed and installed revisions do not count as writes', () => {
  pass(10)
  revision = 5000
  figures.skipWrites()
  pass(10)
  expect(figures.seconds[1]?.writes).toBe(0)
})
