/**
 * Refills a stream's queue from the revisions in memory, while its sender drains it. One turn may apply
 * many times the bytes of a queue, so a watcher that got one queue in each turn would fall ever further behind.
 *
 * Refills run outside the slices of background work. To bound them, they spend a credit that grows with
 * the bytes which the member writes or reads from history. Without credit, watchers wait for a round.
 */

import type { RevisionEvents } from './recent-revisions.ts'
import type { Store } from './store.ts'
import { deliverRevision } from './watch-delivery.ts'
import type { WatchLimits } from './watch-limits.ts'
import type { Watcher, WatcherStream } from './watcher.ts'
import { WatcherGroup } from './watcher-group.ts'

/** Enough for a few watchers of every key, with previous values. */
const CREDIT_PER_BYTE = 8
/** Looking at a revision or a watcher is charged as this many bytes. */
const VISIT_BYTES = 256

export class QueueRefill {
  /** The size to which batches of history grow. It should exceed what a turn applies. */
  readonly batchBytes: number
  readonly #store: Store
  readonly #find: (revision: number) => RevisionEvents | undefined
  readonly #creditMax: number
  #credit = 0

  /** `find` returns a revision if it is in memory. */
  constructor(
    store: Store,
    { recentBytes }: WatchLimits,
    find: (revision: number) => RevisionEvents | undefined,
  ) {
    this.batchBytes = Math.floor(recentBytes / 2)
    this.#store = store
    this.#find = find
    this.#creditMax = 4 * recentBytes
  }

  /** Call it for the records that `find` can now return. */
  onAvailable(bytes: number): void {
    const earned = CREDIT_PER_BYTE * (bytes + VISIT_BYTES)
    this.#credit = Math.min(this.#credit + earned, this.#creditMax)
  }

  /** Takes the stalled watchers of one stream. Returns those that have not stalled again. */
  run(stream: WatcherStream, watchers: readonly Watcher[]): readonly Watcher[] {
    // If only some were refilled, they would leave the others no room.
    if (this.#credit <= 0 || !watchers.every((one) => this.#canRefill(one))) return watchers
    const open = new Set(watchers)
    const group = new WatcherGroup()
    for (const watcher of watchers) group.add(watcher)
    const bytesBefore = stream.bytes
    const first = watchers.reduce((least, { next }) => Math.min(least, next), Infinity)
    // Only a round prefetches previous values from a slow disk.
    const mayBeCold = this.#store.isDiskSlow && watchers.some(({ options }) => options.withPrevious)
    let next = first
    const stall = (watcher: Watcher): void => {
      open.delete(watcher)
      group.delete(watcher)
      watcher.next = next
      stream.stall(watcher)
    }
    for (; open.size > 0; next++) {
      const events = this.#find(next)
      if (events === undefined || (mayBeCold && this.#readsPrevious(events))) break
      deliverRevision(group, events, this.#store, stall)
    }
    this.#credit -= stream.bytes - bytesBefore + VISIT_BYTES * (next - first + watchers.length)
    for (const watcher of open) watcher.next = Math.max(watcher.next, next)
    return [...open]
  }

  #canRefill({ next }: Watcher): boolean {
    return next >= this.#store.compactedRevision && this.#find(next) !== undefined
  }

  #readsPrevious({ events }: RevisionEvents): boolean {
    return events.some((event) => event.unreadPrevious(this.#store) !== undefined)
  }
}
