/** Metrics whose values are kept elsewhere as plain numbers and read during a scrape. */

import { Counter, Gauge, type Registry } from 'prom-client'

export function registerCounter(
  registry: Registry,
  name: string,
  help: string,
  value: () => number,
): void {
  const counter: Counter = new Counter({
    name,
    help,
    registers: [registry],
    collect() {
      this.reset()
      this.inc(value())
    },
  })
  void counter
}

export function registerGauge(
  registry: Registry,
  name: string,
  help: string,
  value: () => number,
): void {
  const gauge: Gauge = new Gauge({
    name,
    help,
    registers: [registry],
    collect() {
      this.set(value())
    },
  })
  void gauge
}

export interface Sample {
  readonly labels: Readonly<Record<string, string | number>>
  readonly value: number
  /** Set if the sample's name differs from the metric's. */
  readonly metricName?: string
}

/** Registers a metric with labels. prom-client's own classes take several times as long. */
export function registerSamples(
  registry: Registry,
  type: 'counter' | 'gauge' | 'histogram',
  name: string,
  help: string,
  samples: () => Sample[],
): void {
  const kind = { name, help, type, aggregator: 'sum' }
  const metric = { ...kind, get: () => ({ ...kind, values: samples() }), reset: () => undefined }
  // prom-client's type requires its own class, but it reads only these fields.
  registry.registerMetric(metric as unknown as Parameters<Registry['registerMetric']>[0])
}
