/**
 * Measures how far the copy is behind. The source's revision is sampled regularly; once the copy
 * reaches a sampled revision, it is at least as recent as that sample.
 */

/** The lag fields in an import's position key. */
export interface RecordedLag {
  /** When the copy was last known to be in sync, in Unix milliseconds. */
  readonly inStepAt?: number
  /** The shortest round trip to the source. */
  readonly roundTripMs?: number
}

interface Sample {
  readonly revision: number
  readonly atMs: number
}

const SAMPLES_MAX = 4096

export class Lag {
  readonly #nowMs: () => number
  /** Samples that the copy has not reached yet, oldest first. */
  #samples: Sample[] = []
  #newest = Infinity
  #inStepAtMs: number
  #reached = 0
  #hasBeenInStep = false
  #roundTripMs = Infinity

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs
    this.#inStepAtMs = nowMs()
  }

  /** Records the source's `revision`, from a request sent at `atMs`. */
  sample(revision: number, atMs: number): void {
    this.#roundTripMs = Math.min(this.#roundTripMs, this.#nowMs() - atMs)
    this.#newest = revision
    // During a long outage, fewer samples only make the lag look a little longer.
    if (this.#samples.length >= SAMPLES_MAX) {
      this.#samples = this.#samples.filter((_, index) => index % 2 === 0)
    }
    this.#samples.push({ revision, atMs })
    this.reach(this.#reached)
  }

  /** Records that the copy has everything up to `revision`. */
  reach(revision: number): void {
    this.#reached = Math.max(this.#reached, revision)
    while (this.#samples[0] !== undefined && this.#samples[0].revision <= this.#reached) {
      this.#inStepAtMs = this.#samples[0].atMs
      this.#hasBeenInStep = true
      this.#samples.shift()
    }
  }

  /** Whether the copy has reached the latest sample. */
  get isInStep(): boolean {
    return this.#samples.length === 0 && this.#newest <= this.#reached
  }

  /** The copy has everything that the source had at this time. */
  get inStepAtMs(): number {
    return this.#inStepAtMs
  }

  get seconds(): number {
    return (this.#nowMs() - this.#inStepAtMs) / 1000
  }

  /** Returns the lag fields of the position key. `wallMs` is the current time. */
  pulse(wallMs: number): RecordedLag {
    if (!this.#hasBeenInStep) return {}
    const roundTripMs = Math.round(this.#roundTripMs * 10) / 10
    return { inStepAt: Math.round(wallMs - this.seconds * 1000), roundTripMs }
  }

  get revisions(): number {
    return Number.isFinite(this.#newest) ? Math.max(0, this.#newest - this.#reached) : 0
  }
}
