import { Registry } from 'prom-client'
import { expect, test, vi } from 'vitest'
import { ClosedConnections } from '../../src/base/closed-connections.ts'
import { ConnectionMetrics } from '../../src/server/monitoring/connection-metrics.ts'

const REASONS = { idle: 'it was idle for too long', pings: 'too many pings' }

function setUp() {
  const logger = { debug: vi.fn(), info: vi.fn(), warn: vi.fn(), error: vi.fn() }
  const time = { ms: 0 }
  return { logger, time, closed: new ClosedConnections(REASONS, logger, { nowMs: () => time.ms }) }
}

test('logs each limit at most once in ten seconds, with the number of connections', () => {
  const { logger, time, closed } = setUp()
  for (let i = 0; i < 5; i++) closed.record('pings', { 'remote-addr': `10.0.0.${i}:1` })
  closed.record('idle')
  time.ms = 10_000
  closed.record('pings')
  expect(logger.warn.mock.calls).toEqual([
    [
      'connection closed: too many pings',
      { limit: 'pings', 'remote-addr': '10.0.0.0:1', count: 1 },
    ],
    ['connection closed: it was idle for too long', { limit: 'idle', count: 1 }],
    ['connection closed: too many pings', { limit: 'pings', count: 5 }],
  ])
})

test('the metric sums all listeners and shows unused limits as zero', async () => {
  const registry = new Registry()
  const metrics = new ConnectionMetrics(registry)
  for (const { closed } of [setUp(), setUp()]) {
    metrics.add(closed)
    closed.record('pings')
  }
  const text = await registry.metrics()
  expect(text).toContain('quorate_connections_closed_total{limit="pings"} 2')
  expect(text).toContain('quorate_connections_closed_total{limit="idle"} 0')
})
