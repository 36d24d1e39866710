/**
 * A histogram cheap enough for the hot path: an observation is a few comparisons and two additions.
 * It registers itself as a metric of its own with prom-client, which formats it when scraped.
 */

import type { Registry } from 'prom-client'
import { registerSamples, type Labels, type Sample } from './plain-metric.ts'

export class Histogram {
  readonly #name: string
  readonly #help: string
  readonly #bounds: readonly number[]
  readonly #counts: Float64Array
  readonly #labels: Labels
  #bucketLabels: readonly Labels[] | undefined
  #sum = 0

  /** `bounds` are the upper bounds of the buckets, ascending, without +Inf. */
  constructor(name: string, help: string, bounds: readonly number[], labels: Labels = {}) {
    this.#labels = labels
    this.#name = name
    this.#help = help
    this.#bounds = bounds
    this.#counts = new Float64Array(bounds.length + 1)
  }

  observe(value: number): void {
    const bounds = this.#bounds
    let i = 0
    while (i < bounds.length && value > (bounds[i] as number)) i++
    this.#counts[i] = (this.#counts[i] as number) + 1
    this.#sum += value
  }

  /** Counts the values in the buckets above `bound`; all values if it is omitted. */
  count(bound = -Infinity): number {
    return this.#counts.reduce(
      (sum, n, i) => ((this.#bounds[i] ?? Infinity) > bound ? sum + n : sum),
      0,
    )
  }

  register(registry: Registry): void {
    registerSamples(registry, 'histogram', this.#name, this.#help, () => this.samples())
  }

  samples(): Sample[] {
    const labels = this.#labels
    this.#bucketLabels ??= [...this.#bounds, '+Inf'].map((le) => ({ ...labels, le }))
    const metricName = `${this.#name}_bucket`
    let count = 0
    const values = this.#bucketLabels.map((own, i) => {
      count += this.#counts[i] as number
      return { labels: own, value: count, metricName }
    })
    values.push({ labels, value: this.#sum, metricName: `${this.#name}_sum` })
    values.push({ labels, value: count, metricName: `${this.#name}_count` })
    return values
  }
}

/** Histograms that share a name and differ in their labels. */
export class HistogramFamily {
  readonly #name: string
  readonly #help: string
  readonly #bounds: readonly number[]
  readonly #members = new Map<string, Histogram>()

  constructor(name: string, help: string, bounds: readonly number[]) {
    this.#name = name
    this.#help = help
    this.#bounds = bounds
  }

  /** Returns the histogram for these labels, creating it on first use. `key` identifies them. */
  of(key: string, labels: () => Labels): Histogram {
    let member = this.#members.get(key)
    if (member === undefined) {
      member = new Histogram(this.#name, this.#help, this.#bounds, labels())
      this.#members.set(key, member)
    }
    return member
  }

  register(registry: Registry): void {
    registerSamples(registry, 'histogram', this.#name, this.#help, () =>
      [...this.#members.values()].flatMap((histogram) => histogram.samples()),
    )
  }
}

/** `count` bounds: start, start*factor, start*factor^2, … */
export function exponentialBounds(start: number, factor: number, count: number): number[] {
  return Array.from({ length: count }, (_, i) => start * factor ** i)
}
