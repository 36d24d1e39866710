import { Registry } from 'prom-client'
import { expect, test } from 'vitest'
import { ProcessMetrics } from '../../../src/server/monitoring/process-metrics.ts'

async function valuesOf(registry: Registry): Promise<ReadonlyMap<string, number>> {
  const lines = (await registry.metrics()).split('\n').filter((line) => /^\w+ /.test(line))
  return new Map(lines.map((line) => [line.split(' ')[0] ?? '', Number(line.split(' ')[1])]))
}

test('process metrics start at the first scrape and cover the whole process lifetime', async () => {
  const registry = new Registry()
  const metrics = new ProcessMetrics(registry)
  expect(registry.getMetricsAsArray().map(({ name }) => name)).toEqual(['quorate_build_info'])
  expect(await registry.metrics()).toMatch(/^quorate_build_info\{version="\d+\.\d+\.\d+.*"\} 1$/m)
  metrics.observe()
  metrics.observe()
  const values = await valuesOf(registry)
  const { user, system } = process.cpuUsage()
  const used = values.get('process_cpu_seconds_total') ?? 0
  expect(used).toBeGreaterThan((user + system) / 2e6)
  expect(used).toBeLessThanOrEqual((user + system) / 1e6)
  const leastLag = values.get('nodejs_eventloop_lag_min_seconds') ?? 0
  expect(leastLag).toBeGreaterThan(0)
  expect(leastLag).toBeLessThan(10)
  expect(values.get('os_fd_used')).toBeGreaterThan(0)
})
