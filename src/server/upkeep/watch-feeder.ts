/** Catches up watchers that are behind: reads history for them in rounds, and yields in between. */

import type { CatchUpRound } from '../../mvcc/catch-up-round.ts'
import type { WatchHub } from '../../mvcc/watch-hub.ts'
import { Job } from '../job.ts'
import { nextTurn } from '../turn.ts'

/** The longest that a round keeps its scan open while all its streams are full. */
const PATIENCE_MS = 100

export class WatchFeeder {
  readonly #hub: WatchHub
  /** Resolves once pending sweeps have written their records, so that history is complete. */
  readonly #recorded: () => Promise<void>
  readonly #job = new Job(
    'watcher catch-up',
    () => this.#run(),
    () => this.#hub.hasStarving,
  )
  #endWait: () => void = () => undefined

  constructor(hub: WatchHub, recorded: () => Promise<void> = () => Promise.resolve()) {
    this.#hub = hub
    this.#recorded = recorded
    hub.onStarving(() => {
      this.#endWait()
      this.#job.schedule()
    })
  }

  /** Resolves once no history is being read. No round starts until `resume`. */
  pause(): Promise<void> {
    this.#endWait()
    return this.#job.pause()
  }

  resume(): void {
    this.#job.resume()
  }

  /** Resolves when history is no longer being read. */
  stop(): Promise<void> {
    this.#endWait()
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
        while (round.isEmpty && (await this.#awaitJoin(round))) await this.#step(round)
        if (round.isEmpty || this.#job.isHalted) return
      }
      round.endHistory()
    }
    await this.#step(round)
  }

  /**
   * A new scan takes many turns, in which steady writes would outrun even the fastest client. So
   * the clients get time to read the batch: one turn, and more while no other watcher waits.
   * Returns whether one has.
   */
  async #awaitJoin(round: CatchUpRound): Promise<boolean> {
    let timer: NodeJS.Timeout | undefined
    await new Promise<void>((resolve) => {
      round.onJoin = resolve
      this.#endWait = () => void nextTurn().then(resolve)
      if (this.#hub.hasStarving || this.#job.isHalted) this.#endWait()
      else timer = setTimeout(resolve, PATIENCE_MS)
    })
    clearTimeout(timer)
    this.#endWait = () => undefined
    return !round.isEmpty && !this.#job.isHalted
  }

  async #step(round: CatchUpRound): Promise<void> {
    while (round.step() && !this.#job.isHalted) {
      if (round.isCold) await round.prefetch()
      await nextTurn()
    }
  }
}
