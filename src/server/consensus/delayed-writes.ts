/**
 * Starts the writes of each connection in the order of their arrival, however long each is delayed.
 */

import type { Caller } from '../caller.ts'

type Connection = Caller['account']

interface Place {
  /** Undefined until the write's own delay is over. */
  start: (() => void) | undefined
}

export class DelayedWrites {
  readonly #queues = new Map<Connection, Set<Place>>()

  has(connection: Connection): boolean {
    return this.#queues.has(connection)
  }

  /**
   * Queues a write. Call the result when its delay is over: `start` runs after the earlier ones.
   */
  add(connection: Connection): (start: () => void) => void {
    const queue = this.#queues.get(connection) ?? new Set()
    const place: Place = { start: undefined }
    this.#queues.set(connection, queue.add(place))
    return (start) => {
      place.start = start
      for (const first of queue) {
        if (first.start === undefined) return
        queue.delete(first)
        if (queue.size === 0) this.#queues.delete(connection)
        first.start()
      }
    }
  }
}
