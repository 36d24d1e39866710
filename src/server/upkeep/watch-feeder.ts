/** Catches up watchers that are behind: reads history for them in rounds, and yields in between. */

import type { CatchUpRound } from '../../mvcc/catch-up-round.ts'
import type { WatchHub } from '../../mvcc/watch-hub.ts'
import { Job } from '../job.ts'
import { nextTurn } from '../turn.ts'

export class WatchFeeder {
  readonly #hub: WatchHub
  /** Resolves once pending sweeps have written their records, so that history is complete. */
  readonly #recorded: () => Promise<void>
  readonly #job = new Job(
    'watcher catch-up',
    () => this.#run(),
    () => this.#hub.hasStarving,
  )

  constructor(hub: WatchHub, recorded: () => Promise<void> = () => Promise.resolve()) {
    this.#hub = hub
    this.#recorded = recorded
    hub.onStarving(() => this.#job.schedule())
  }

  /** Resolves once no history is being read. No round starts until `resume`. */
  pause(): Promise<void> {
    return this.#job.pause()
  }

  resume(): void {
    this.#job.resume()
  }

  /** Resolves when history is no longer being read. */
  stop(): Promise<void> {
    return this.#job.stop()
  }

  async #run(): Promise<void> {
    // Yield first, because watchers fall behind in the middle of other work.
    await nextTurn()
    while (!this.#job.isHalted) {
      const round = this.#hub.beginRound()
      if (round === undefined) return
      await this.#feed(round)
      this.#hub.endRound(round)
      await nextTurn()
    }
  }

  async #feed(round: CatchUpRound): Promise<void> {
    if (round.needsHistory) {
      await this.#recorded()
      if (round.isEmpty || round.isCompacted || this.#job.isHalted) return
      for await (const batch of round.history()) {
        round.push(batch)
        await this.#step(round)
        if (round.isEmpty || this.#job.isHalted) return
      }
      round.endHistory()
    }
    await this.#step(round)
  }

  async #step(round: CatchUpRound): Promise<void> {
    while (round.step() && !this.#job.isHalted) {
      if (round.isCold) await round.prefetch()
      await nextTurn()
    }
  }
}
