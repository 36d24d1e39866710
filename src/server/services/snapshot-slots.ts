/** Limits the snapshots that clients read at once. Each holds tables in memory and on disk. */

import type { CallContext } from '../../rpc/engine.ts'

const SNAPSHOTS_MAX = 4

export class SnapshotSlots {
  #usedCount = 0
  /** In arrival order. */
  readonly #waiting = new Set<() => void>()

  /** Runs `send` once a slot is free, unless the client cancels first. */
  async run(context: Pick<CallContext, 'onCancel'>, send: () => Promise<void>): Promise<void> {
    if (this.#usedCount < SNAPSHOTS_MAX) this.#usedCount++
    else if (!(await this.#wait(context))) return
    try {
      await send()
    } finally {
      const [next] = this.#waiting
      if (next === undefined) this.#usedCount--
      else next()
    }
  }

  #wait(context: Pick<CallContext, 'onCancel'>): Promise<boolean> {
    return new Promise((resolve) => {
      const end = (hasSlot: boolean): void => {
        this.#waiting.delete(admit)
        resolve(hasSlot)
      }
      const admit = (): void => end(true)
      this.#waiting.add(admit)
      context.onCancel(() => end(false))
    })
  }
}
