import { Gauge, Histogram } from 'prom-client'
import { expect, test } from 'vitest'
import { Metrics } from '../../../src/server/monitoring/metrics.ts'

test('each scrape has the text that prom-client renders', async () => {
  const metrics = new Metrics()
  const shared = { help: 'a "b"\\\n', labelNames: ['name'], registers: [metrics.registry] }
  const gauge = new Gauge({ name: 'odd', ...shared })
  new Histogram({ name: 'times', ...shared }).observe({ name: 'a' }, 1)
  for (const value of [1.5, Infinity, -Infinity]) {
    gauge.set({ name: 'a "b"\\\n' }, value)
    metrics.observeApply('put', true, 0.01)
    metrics.calls.onFinished('/etcdserverpb.KV/Put', 'unary', 0)
    expect(await metrics.scrape()).toBe(await metrics.registry.metrics())
  }
})
