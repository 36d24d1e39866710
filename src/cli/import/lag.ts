/**
 * How far the copy is behind. Now and then the source is asked for its revision; as soon as the copy
 * has come to that one, it is known to be as young as the question.
 */

import type { Pulse } from '../../discovery/datacenters.ts'

interface Sample {
  readonly revision: number
  readonly atMs: number
}

export class Lag {
  readonly #nowMs: () => number
  /** Not reached yet, oldest first. */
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

  /** The source has just said that it was at `revision`, when it was asked at `atMs`. */
  sample(revision: number, atMs: number): void {
    this.#roundTripMs = Math.min(this.#roundTripMs, this.#nowMs() - atMs)
    this.#newest = revision
    this.#samples.push({ revision, atMs })
    this.reach(this.#reached)
  }

  /** The copy has everything up to `revision`. */
  reach(revision: number): void {
    this.#reached = Math.max(this.#reached, revision)
    while (this.#samples[0] !== undefined && this.#samples[0].revision <= this.#reached) {
      this.#inStepAtMs = this.#samples[0].atMs
      this.#hasBeenInStep = true
      this.#samples.shift()
    }
  }

  /** Whether nothing was missing when the source was asked last. */
  get isInStep(): boolean {
    return this.#samples.length === 0 && this.#newest <= this.#reached
  }

  get seconds(): number {
    return (this.#nowMs() - this.#inStepAtMs) / 1000
  }

  /** For the mark; `wallMs` is the time now. */
  pulse(wallMs: number): Pulse {
    if (!this.#hasBeenInStep) return {}
    const roundTripMs = Math.round(this.#roundTripMs * 10) / 10
    return { inStepAt: Math.round(wallMs - this.seconds * 1000), roundTripMs }
  }

  get revisions(): number {
    return Number.isFinite(this.#newest) ? Math.max(0, this.#newest - this.#reached) : 0
  }
}
