/** Repeats tasks at a steady pace until they are stopped. */

import { setTimeout as sleep } from 'node:timers/promises'

export class Loops {
  readonly #running: Promise<void>[] = []
  #isStopped = false

  /** Rounds never overlap. A round that throws is skipped, because outages are part of a run. */
  every(periodMs: number, task: (round: number) => Promise<void> | void): void {
    const loop = async (): Promise<void> => {
      await sleep(Math.random() * periodMs)
      for (let round = 0; !this.#isStopped; round++) {
        await Promise.allSettled([sleep(periodMs), (async () => task(round))()])
      }
    }
    this.#running.push(loop())
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await Promise.all(this.#running)
  }
}
