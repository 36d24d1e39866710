/**
 * A latency histogram in whole microseconds, on Node's HdrHistogram. A quantile is at most 0.8 %
 * too high, and the largest value is kept exactly.
 */

import { createHistogram, type RecordableHistogram } from 'node:perf_hooks'

/** 128 linear steps per power of two, up to 19 hours. */
const RANGE = { figures: 2, highest: 2 ** 36 }
/** Node's histogram cannot record 0. */
const OFFSET = 1

export interface HistogramData {
  readonly counts: RecordableHistogram
  readonly maxMicros: number
}

export class Histogram {
  readonly #counts = createHistogram(RANGE)
  #maxMicros = 0

  get count(): number {
    return this.#counts.count
  }

  get maxMicros(): number {
    return this.#maxMicros
  }

  record(micros: number): void {
    const value = micros > 0 ? Math.floor(micros) : 0
    this.#counts.record(Math.min(value + OFFSET, RANGE.highest))
    if (value > this.#maxMicros) this.#maxMicros = value
  }

  /** Returns the upper bound of the bucket that contains `quantile` (0–1). */
  quantileMicros(quantile: number): number {
    const { count } = this
    if (count === 0) return 0
    // Node would round the rank to the nearest one, which can understate the latency.
    const rank = Math.max(1, Math.ceil(count * quantile))
    return Math.min(this.#counts.percentile((100 * rank) / count) - OFFSET, this.#maxMicros)
  }

  /** A copy that can be posted to another thread. */
  toData(): HistogramData {
    const counts = createHistogram(RANGE)
    counts.add(this.#counts)
    return { counts, maxMicros: this.#maxMicros }
  }

  add(data: HistogramData): void {
    this.#counts.add(data.counts)
    this.#maxMicros = Math.max(this.#maxMicros, data.maxMicros)
  }
}
