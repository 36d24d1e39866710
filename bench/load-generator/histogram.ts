/**
 * A latency histogram with a bounded relative error, in the manner of HdrHistogram: values in whole
 * microseconds, 128 linear steps per power of two, so a quantile is at most 0.8 % too high. The
 * largest value is kept exactly.
 *
 *   value   0 … 255      → its own bucket
 *   value 256 … 511      → buckets of 2
 *   value 512 … 1023     → buckets of 4, and so on up to 2^36 µs (19 hours)
 */

const stepBits = 7
const stepsPerOctave = 1 << stepBits
const octaves = 30
const bucketCount = (octaves + 1) * stepsPerOctave

export interface HistogramData {
  readonly counts: Float64Array
  readonly maxMicros: number
}

export class Histogram {
  readonly #counts: Float64Array
  #total = 0
  #maxMicros = 0

  constructor() {
    this.#counts = new Float64Array(bucketCount)
  }

  get count(): number {
    return this.#total
  }

  get maxMicros(): number {
    return this.#maxMicros
  }

  record(micros: number): void {
    const value = micros < 0 ? 0 : Math.floor(micros)
    const bucket = bucketOf(value)
    this.#counts[bucket] = this.#counts[bucket]! + 1
    this.#total++
    if (value > this.#maxMicros) this.#maxMicros = value
  }

  /** Returns the upper bound of the bucket that contains `quantile` (0–1). */
  quantileMicros(quantile: number): number {
    const wanted = Math.max(1, Math.ceil(this.#total * quantile))
    let seen = 0
    for (let bucket = 0; bucket < bucketCount; bucket++) {
      seen += this.#counts[bucket]!
      if (seen >= wanted) return Math.min(upperEndOf(bucket), this.#maxMicros)
    }
    return this.#maxMicros
  }

  /** A copy that can be posted to another thread. */
  toData(): HistogramData {
    return { counts: this.#counts.slice(), maxMicros: this.#maxMicros }
  }

  add(data: HistogramData): void {
    for (let bucket = 0; bucket < bucketCount; bucket++) {
      const count = data.counts[bucket]!
      this.#counts[bucket] = this.#counts[bucket]! + count
      this.#total += count
    }
    this.#maxMicros = Math.max(this.#maxMicros, data.maxMicros)
  }
}

function bucketOf(value: number): number {
  if (value < 2 * stepsPerOctave) return value
  const shift = Math.floor(Math.log2(value)) - stepBits
  const bucket = shift * stepsPerOctave + Math.floor(value / 2 ** shift)
  return Math.min(bucket, bucketCount - 1)
}

function upperEndOf(bucket: number): number {
  if (bucket < 2 * stepsPerOctave) return bucket
  const shift = Math.floor(bucket / stepsPerOctave) - 1
  const step = bucket - shift * stepsPerOctave
  return (step + 1) * 2 ** shift - 1
}
