import fc from 'fast-check'
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { ProcessMetrics } from '../../src/server/monitoring/process-metrics.ts'
import { Pulse, REST_MS } from '../../src/server/pulse.ts'
import { isSettled, ManualClock } from './support/doubles.ts'
import { k, putRequest, rangeRequest } from './support/requests.ts'
import { TestServer } from './support/test-server.ts'
import { LevelStateStore } from '../../src/storage/state/state-store.ts'

const HEARTBEAT_MS = 100
const STEP_MS = 10

beforeEach(
  () =>
    void vi.useFakeTimers({
      toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval'],
    }),
)
afterEach(() => void vi.useRealTimers())

function pass(clock: ManualClock, ms: number): void {
  for (let passed = 0; passed < ms; passed += STEP_MS) {
    clock.advance(STEP_MS)
    vi.advanceTimersByTime(STEP_MS)
  }
}

describe('a pulse', () => {
  test('ticks within a heartbeat of a wake, at least once per rest, and reports its interval', () => {
    const step = fc.record({
      ms: fc.integer({ min: 1, max: 150 }).map((steps) => steps * STEP_MS),
      wakes: fc.boolean(),
      mayRest: fc.boolean(),
    })
    fc.assert(
      fc.property(fc.array(step, { maxLength: 20 }), (steps) => {
        vi.clearAllTimers()
        const clock = new ManualClock()
        let latestMs = clock.nowMs() + HEARTBEAT_MS
        let tickedMs = clock.nowMs()
        let mayRest = true
        const pulse = new Pulse({
          clock,
          heartbeatIntervalMs: HEARTBEAT_MS,
          mayRest: () => mayRest,
          tick: (afterMs) => {
            expect(clock.nowMs()).toBe(tickedMs + afterMs)
            expect(clock.nowMs()).toBeLessThanOrEqual(latestMs)
            tickedMs = clock.nowMs()
            latestMs = tickedMs + (mayRest ? REST_MS : HEARTBEAT_MS)
          },
        })
        pulse.start()
        for (const { ms, wakes, ...rest } of steps) {
          ;({ mayRest } = rest)
          if (wakes) {
            pulse.wake()
            latestMs = Math.min(latestMs, clock.nowMs() + HEARTBEAT_MS)
          }
          pass(clock, ms)
          expect(clock.nowMs()).toBeLessThanOrEqual(latestMs)
        }
        pulse.stop()
        expect(vi.getTimerCount()).toBe(0)
      }),
    )
  })
})

describe('a single server', () => {
  let clock: ManualClock
  let ticks: number
  let server: TestServer

  const settle = async (): Promise<void> => {
    for (let turn = 0; turn < 6; turn++) await new Promise((resolve) => setImmediate(resolve))
  }
  const ticksWithin = async (ms: number): Promise<number> => {
    const before = ticks
    for (let passed = 0; passed < ms; passed += HEARTBEAT_MS) {
      pass(clock, HEARTBEAT_MS)
      await settle()
    }
    return ticks - before
  }

  beforeEach(async () => {
    clock = new ManualClock()
    ticks = 0
    const pause = { allowsTick: () => ++ticks > 0, method: <T>(method: T) => method }
    server = await TestServer.start({ clock, pause, mayRest: true })
    await ticksWithin(2 * REST_MS)
  })
  afterEach(() => server.server.stop())

  test('ticks once a second while idle', async () => {
    expect(await ticksWithin(10 * REST_MS)).toBe(10)
  })

  test('ticks on every heartbeat while it is scraped, so that its lag shows every freeze', async () => {
    const { metrics } = server.server
    metrics.process = new ProcessMetrics(metrics.registry)
    expect(await ticksWithin(REST_MS)).toBe(1)
    metrics.process.observe()
    await ticksWithin(REST_MS)
    expect(await ticksWithin(REST_MS)).toBe(REST_MS / HEARTBEAT_MS)
  })

  test('resumes a write blocked on the state store as promptly as without resting', async () => {
    const unwritten = vi.spyOn(LevelStateStore.prototype, 'pendingBytes', 'get')
    unwritten.mockReturnValue(2 ** 30)
    while ((await ticksWithin(HEARTBEAT_MS)) === 0) {
      // Without a wake, the next tick would come a full rest later.
    }
    const put = server.call('KV.Put', putRequest({ key: k('a') }))
    await settle()
    expect(await isSettled(put)).toBe(false)
    unwritten.mockRestore()
    await ticksWithin(HEARTBEAT_MS)
    expect(await isSettled(put)).toBe(true)
  })

  test('expires a lease as promptly as without resting', async () => {
    await server.call('Lease.LeaseGrant', { ttl: 5, id: 7n })
    await server.call('KV.Put', putRequest({ key: k('a'), lease: 7n }))
    const count = async (): Promise<unknown> => {
      const request = rangeRequest({ key: k('a'), serializable: true })
      return (await server.call<{ readonly count?: number }>('KV.Range', request)).count ?? 0
    }
    expect(await ticksWithin(4900)).toBeLessThan(25)
    expect(await count()).toBe(1)
    await ticksWithin(HEARTBEAT_MS)
    expect(await count()).toBe(0)
  })
})
