/** Metrics whose values are kept elsewhere as plain numbers and read during a scrape. */

import type { Registry } from 'prom-client'

/** A scrape is faster if each sample has the same object as in the last one. */
export type Labels = Readonly<Record<string, string | number>>

const NO_LABELS: Labels = {}

export function registerCounter(
  registry: Registry,
  name: string,
  help: string,
  value: () => number,
): void {
  registerSamples(registry, 'counter', name, help, () => [{ labels: NO_LABELS, value: value() }])
}

export function registerGauge(
  registry: Registry,
  name: string,
  help: string,
  value: () => number,
): void {
  registerSamples(registry, 'gauge', name, help, () => [{ labels: NO_LABELS, value: value() }])
}

export interface Sample {
  readonly labels: Labels
  readonly value: number
  /** Set if the sample's name differs from the metric's. */
  readonly metricName?: string
}

/** prom-client's own classes take several times as long. */
export function registerSamples(
  registry: Registry,
  type: 'counter' | 'gauge' | 'histogram',
  name: string,
  help: string,
  samples: () => Sample[],
): void {
  const get = () => ({ name, help, type, aggregator: 'sum', values: samples() })
  const metric = { name, help, type, get, reset: () => undefined }
  // prom-client's type requires its own class, but it reads only these fields.
  registry.registerMetric(metric as unknown as Parameters<Registry['registerMetric']>[0])
}
