import { expect, onTestFinished, test, vi } from 'vitest'
import { Drain, QUIET_MS } from '../../../src/main/listeners/drain.ts'
import { deferred } from '../../support/deferred.ts'

test.each([
  ['idle clients', 0, 0],
  ['a slow call', 3000, 0],
  ['a slow download', 0, 3000],
])('a drain with %s disconnects soon after the last activity', async (_name, callMs, trafficMs) => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const startMs = performance.now()
  const closed = deferred()
  const disconnect = vi.fn(() => closed.resolve())
  const drain = new Drain()
  const drained = drain.run(closed.promise, {
    hasRunningCalls: () => performance.now() - startMs <= callMs,
    traffic: () => Math.min(performance.now() - startMs, trafficMs),
    disconnect,
  })
  vi.advanceTimersByTime(callMs + trafficMs + QUIET_MS - 1)
  expect(disconnect).not.toHaveBeenCalled()
  vi.advanceTimersByTime(1)
  await drained
  expect(drain.busyMs).toBe(callMs + trafficMs)
})
