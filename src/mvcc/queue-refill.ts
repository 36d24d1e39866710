/**
 * Refills a stream's queue from the revisions in memory, while its sender drains it. One turn may
 * apply many times the bytes of a queue, so a watcher that got one queue in each turn would fall
 * ever further behind.
 */

import type { RevisionEvents } from './recent-revisions.ts'
import type { Store } from './store.ts'
import type { WatchDelivery } from './watch-delivery.ts'
import type { Watcher, WatcherStream } from './watcher.ts'
import { WatcherGroup } from './watcher-group.ts'

/** A revision with more events is left to a round, which lists them once for all streams. */
const EVENTS_MAX = 4096

export class QueueRefill {
  readonly #store: Store
  readonly #delivery: WatchDelivery
  readonly #find: (revision: number) => RevisionEvents | undefined

  /** `find` returns a revision if it is in memory. */
  constructor(
    store: Store,
    delivery: WatchDelivery,
    find: (revision: number) => RevisionEvents | undefined,
  ) {
    this.#store = store
    this.#delivery = delivery
    this.#find = find
  }

  /** Takes the stalled watchers of one stream. Returns those that have not stalled again. */
  run(stream: WatcherStream, watchers: readonly Watcher[]): readonly Watcher[] {
    const live: Watcher[] = []
    const behind: Watcher[] = []
    for (const watcher of watchers) {
      if (!watcher.isBehind && this.#canRefill(watcher)) live.push(watcher)
      else behind.push(watcher)
    }
    return [...this.#refill(stream, live), ...this.#refill(stream, behind)]
  }

  #refill(stream: WatcherStream, watchers: readonly Watcher[]): readonly Watcher[] {
    // If only some were refilled, they would leave the others no room.
    if (watchers.length === 0 || !watchers.every((one) => this.#canRefill(one))) return watchers
    const open = new Set(watchers)
    const group = new WatcherGroup()
    for (const watcher of watchers) group.add(watcher)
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
      if (events === undefined || events.events.length > EVENTS_MAX) break
      if (mayBeCold && this.#readsPrevious(events)) break
      this.#delivery.deliver(group, events, stall)
    }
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
