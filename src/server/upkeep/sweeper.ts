/**
 * Finishes sweeps (src/mvcc/sweep.ts) in slices, in the background. Code that needs the records of
 * all deletions awaits `finished`.
 */

import type { Applier } from '../apply/applier.ts'
import type { StateStore } from '../../storage/ports.ts'
import { Job } from '../job.ts'
import { nextTurnWithRoom } from '../turn.ts'

/** Keys in one slice: about half a millisecond of work. */
const SLICE_KEYS = 200
/** A slice grows by one key per this many queued entries, so a loaded server keeps up. */
const ENTRIES_PER_KEY = 50

export class Sweeper {
  readonly #applier: Applier
  readonly #state: Pick<StateStore, 'pendingBytes' | 'flushBatch'>
  readonly #job = new Job(
    'the cleanup after a large deletion',
    () => this.#run(),
    () => this.#applier.isSweeping,
  )

  constructor(applier: Applier, state: Pick<StateStore, 'pendingBytes' | 'flushBatch'>) {
    this.#applier = applier
    this.#state = state
  }

  /** Called when entries have been applied. */
  schedule(): void {
    this.#job.schedule()
  }

  /** Resolves once no work is left, or the sweeper is paused. */
  finished(): Promise<void> {
    return this.#job.run()
  }

  /** Resolves once `isReached` returns true, even if work is left, or the sweeper is paused. */
  async until(isReached: () => boolean): Promise<void> {
    while (!isReached() && !this.#job.isHalted) {
      const run = this.#job.run()
      await (this.#job.hasFailed ? run : nextTurnWithRoom(this.#state))
    }
  }

  /** Resolves once no work is running. None starts until `resume`. */
  pause(): Promise<void> {
    return this.#job.pause()
  }

  resume(): void {
    this.#job.resume()
  }

  async #run(): Promise<void> {
    while (!this.#job.isHalted && this.#step()) await nextTurnWithRoom(this.#state)
  }

  #step(): boolean {
    const keys = SLICE_KEYS + Math.floor(this.#applier.waitingForSweeps / ENTRIES_PER_KEY)
    return this.#applier.finishSweeps(keys)
  }
}
