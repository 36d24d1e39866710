/**
 * A histogram cheap enough for the hot path: an observation is a few comparisons and two additions.
 * It registers itself as a metric of its own with prom-client, which formats it when scraped.
 */

import type { Registry } from 'prom-client'
import { registerSamples, type Sample } from './plain-metric.ts'

export class Histogram {
  readonly #name: string
  readonly #help: string
  readonly #bounds: readonly number[]
  readonly #counts: Float64Array
  #sum = 0

  /** `bounds` are the upper bounds of the buckets, ascending, without +Inf. */
  constructor(name: string, help: string, bounds: readonly number[]) {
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
    registerSamples(registry, 'histogram', this.#name, this.#help, () => this.samples({}))
  }

  samples(labels: Labels): Sample[] {
    const values: Sample[] = []
    let count = 0
    for (const [i, bound] of [...this.#bounds, '+Inf'].entries()) {
      count += this.#counts[i] as number
      const metricName = `${this.#name}_bucket`
      values.push({ labels: { ...labels, le: bound }, value: count, metricName })
    }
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
  readonly #members = new Map<string, { labels: Labels; histogram: Histogram }>()

  constructor(name: string, help: string, bounds: readonly number[]) {
    this.#name = name
    this.#help = help
    this.#bounds = bounds
  }

  /** Returns the histogram for these labels, creating it on first use. `key` identifies them. */
  of(key: string, labels: () => Labels): Histogram {
    let member = this.#members.get(key)
    if (member === undefined) {
      const histogram = new Histogram(this.#name, this.#help, this.#bounds)
      member = { labels: labels(), histogram }
      this.#members.set(key, member)
    }
    return member.histogram
  }

  register(registry: Registry): void {
    registerSamples(registry, 'histogram', this.#name, this.#help, () =>
      [...this.#members.values()].flatMap(({ labels, histogram }) => histogram.samples(labels)),
    )
  }
}

type Labels = Readonly<Record<string, string>>

/** `count` bounds: start, start*factor, start*factor^2, … */
export function exponentialBounds(start: number, factor: number, count: number): number[] {
  return Array.from({ length: count }, (_, i) => start * factor ** i)
}
