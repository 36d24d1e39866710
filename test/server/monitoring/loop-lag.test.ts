import { setImmediate as nextTurn } from 'node:timers/promises'
import { Registry } from 'prom-client'
import { expect, test } from 'vitest'
import { LoopLag } from '../../../src/server/monitoring/loop-lag.ts'

/** Returns a function that scrapes the gauges, rounded to 10 ms. */
function scraperOf(lag: LoopLag): () => Promise<Record<string, number>> {
  const registry = new Registry()
  lag.register(registry)
  return async () => {
    const lines = (await registry.metrics()).matchAll(/^nodejs_eventloop_lag_(\w+)_seconds (.+)/gm)
    return Object.fromEntries([...lines].map(([, name, s]) => [name, 10 * Math.round(100 * +s!)]))
  }
}

function simulatedLoop() {
  let [nowMs, idleMs] = [0, 0]
  let listener: (() => void) | undefined
  const lag = new LoopLag({
    nowMs: () => nowMs,
    idleMs: () => idleMs,
    afterTurn: (next) => (listener = next),
  })
  const run = (count: number, turn: { idle: number; busy: number; lateTick?: number }): void => {
    for (let i = 0; i < count; i++) {
      idleMs += turn.idle
      nowMs += turn.idle + turn.busy
      if (turn.lateTick !== undefined) lag.onTick(turn.lateTick)
      listener!()
    }
  }
  return { run, scrape: scraperOf(lag) }
}

test.each([30, 100, 130])('reports turns of %i ms in every gauge', async (busy) => {
  const { run, scrape } = simulatedLoop()
  run(20, { idle: 0, busy })
  const all = { min: busy, max: busy, mean: busy, p50: busy, p90: busy, p99: busy, stddev: 0 }
  expect(await scrape()).toEqual(all)
})

test('reports no lag for a loop that is always busy, in short turns', async () => {
  const { run, scrape } = simulatedLoop()
  run(1000, { idle: 0, busy: 1 })
  expect(await scrape()).toMatchObject({ max: 10 })
})

test('shows one long turn of a resting member only in the maximum, until the next scrape', async () => {
  const { run, scrape } = simulatedLoop()
  run(5, { idle: 1000, busy: 0 })
  run(1, { idle: 100, busy: 300 })
  expect(await scrape()).toMatchObject({ max: 300, p99: 10, mean: 10 })
  expect(await scrape()).toMatchObject({ max: 10 })
})

test('counts a freeze while the loop waits, from the tick that it delayed', async () => {
  const { run, scrape } = simulatedLoop()
  run(1, { idle: 500, busy: 0, lateTick: 400 })
  expect(await scrape()).toMatchObject({ min: 10, max: 400 })
})

test('counts a freeze also if the turn ends before the late tick runs', async () => {
  const { run, scrape } = simulatedLoop()
  run(1, { idle: 500, busy: 0 })
  run(1, { idle: 0, busy: 0, lateTick: 400 })
  expect(await scrape()).toMatchObject({ max: 400 })
})

test("notices a long turn of Node's own loop", async () => {
  const scrape = scraperOf(new LoopLag())
  await nextTurn()
  for (const endMs = performance.now() + 60; performance.now() < endMs;);
  await nextTurn()
  expect((await scrape())['max']).toBeGreaterThanOrEqual(60)
})
