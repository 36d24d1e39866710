/**
 * The seeded random generator of all tests (mulberry32). Saved simulator plans and the seeds of
 * mutants depend on its exact sequence.
 */

import type { Random } from '../../src/base/ports.ts'

export class SeededRandom implements Random {
  readonly #origin: number
  #state: number

  /**
   * `stream` names an independent sequence of the same seed. The simulator gives each fault and
   * client its own, so removing one from a failing schedule does not change what the others draw.
   */
  constructor(seed = 1, stream?: string) {
    this.#origin = stream === undefined ? seed | 0 : originOf(seed, stream)
    this.#state = this.#origin
  }

  /** Jumps to a position that depends only on `part`, not on earlier draws. */
  turnTo(part: number): void {
    this.#state = mix(this.#origin ^ Math.imul(part + 1, 0x9e3779b1))
  }

  /** In [0, 1). */
  fraction(): number {
    this.#state = (this.#state + 0x6d2b79f5) | 0
    let t = this.#state
    t = Math.imul(t ^ (t >>> 15), t | 1)
    t ^= t + Math.imul(t ^ (t >>> 7), t | 61)
    return ((t ^ (t >>> 14)) >>> 0) / 2 ** 32
  }

  below(bound: number): number {
    return Math.floor(this.fraction() * bound)
  }

  /** An integer in [low, high]. */
  between(low: number, high: number): number {
    return low + this.below(high - low + 1)
  }

  /** A real number in [low, high). */
  uniform(low: number, high: number): number {
    return low + this.fraction() * (high - low)
  }

  oneIn(count: number): boolean {
    return this.below(count) === 0
  }

  chance(probability: number): boolean {
    return this.fraction() < probability
  }

  pick<T>(from: readonly T[]): T {
    if (from.length === 0) throw new Error('nothing to pick from')
    return from[this.below(from.length)] as T
  }

  /** Draws from an exponential distribution. */
  exponential(mean: number): number {
    return -mean * Math.log(1 - this.fraction())
  }

  /** Picks a name with a probability proportional to its weight. */
  weighted<Name extends string>(weights: Readonly<Partial<Record<Name, number>>>): Name {
    const entries = Object.entries(weights) as [Name, number][]
    const total = entries.reduce((sum, [, weight]) => sum + weight, 0)
    let at = this.fraction() * total
    for (const [name, weight] of entries) {
      at -= weight
      if (at < 0) return name
    }
    return entries.at(-1)![0]
  }
}

function originOf(seed: number, stream: string): number {
  let hash = mix(seed ^ 0x9e3779b9)
  for (let i = 0; i < stream.length; i++) hash = mix(hash ^ stream.charCodeAt(i))
  return hash
}

function mix(value: number): number {
  let x = value | 0
  x = Math.imul(x ^ (x >>> 16), 0x21f0aaad)
  x = Math.imul(x ^ (x >>> 15), 0x735a2d97)
  return (x ^ (x >>> 15)) | 0
}
