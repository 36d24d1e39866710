/** Limits the calls of one kind that read the whole store at once. Each holds buffers and files. */

import type { CallContext } from '../../rpc/engine.ts'
import { STATUS, StatusError } from '../../rpc/status.ts'

const CALLS_MAX = 4

export class CallSlots {
  #usedCount = 0
  /** In arrival order. */
  readonly #waiting = new Set<() => void>()

  get waitingCount(): number {
    return this.#waiting.size
  }

  /** Runs `work` once a slot is free. Rejects if the client cancels first. */
  async run<Result>(
    context: Pick<CallContext, 'onCancel'>,
    work: () => Promise<Result>,
  ): Promise<Result> {
    if (this.#usedCount < CALLS_MAX) this.#usedCount++
    else if (!(await this.#wait(context)))
      throw new StatusError(STATUS.CANCELLED, 'context canceled')
    try {
      return await work()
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
