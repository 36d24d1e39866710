/**
 * The timing of one disk: each write takes a random time, writes complete in order, and none
 * completes during a stall.
 */

import { SeededRandom } from '../../support/seeded-random.ts'
import type { Owner, World } from './world.ts'
import type { DiskSchedule } from '../../support/storage/disks.ts'

export class SimDisk {
  readonly #world: World
  readonly #draws: SeededRandom
  readonly #usualMs: number
  #meanMs: number
  /** The time at which all pending writes are done. */
  #freeAtMs = 0
  #stalledUntilMs = 0
  #pending: { finish: () => void; owner: Owner }[] = []

  constructor(world: World, seed: number, name: string, meanMs: number) {
    this.#world = world
    this.#draws = new SeededRandom(seed, `disk ${name}`)
    this.#usualMs = meanMs
    this.#meanMs = meanMs
  }

  /** Whether it is neither stalled nor slowed down. */
  get isSound(): boolean {
    return this.#meanMs === this.#usualMs && this.#world.nowMs >= this.#stalledUntilMs
  }

  open(owner: Owner): DiskSchedule {
    return (finish) => {
      this.#pending.push({ finish, owner })
      const startMs = Math.max(this.#world.nowMs, this.#freeAtMs)
      this.#freeAtMs = startMs + this.#draws.exponential(this.#meanMs) + 0.001
      this.#plan(owner)
    }
  }

  stall(forMs: number): void {
    this.#stalledUntilMs = Math.max(this.#stalledUntilMs, this.#world.nowMs + forMs)
  }

  /** Sets the mean duration of later writes. */
  slow(meanMs: number): void {
    this.#meanMs = Math.max(this.#usualMs, meanMs)
  }

  heal(): void {
    this.#meanMs = this.#usualMs
    this.#stalledUntilMs = 0
    this.#freeAtMs = Math.min(this.#freeAtMs, this.#world.nowMs + this.#meanMs)
    const owner = this.#pending[0]?.owner
    for (let i = 0; i < this.#pending.length && owner !== undefined; i++) this.#plan(owner)
  }

  close(): void {
    this.#pending = []
    this.#freeAtMs = 0
  }

  #plan(owner: Owner): void {
    const atMs = Math.max(this.#freeAtMs, this.#stalledUntilMs)
    this.#world.after(owner, atMs - this.#world.nowMs, 'disk', () => this.#finish(owner))
  }

  #finish(owner: Owner): void {
    if (this.#world.nowMs < this.#stalledUntilMs) return this.#plan(owner)
    const done = this.#pending[0]
    if (done === undefined || done.owner !== owner) return
    this.#pending.shift()
    done.finish()
  }
}
