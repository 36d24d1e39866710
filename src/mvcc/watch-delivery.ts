/** Delivers one revision to the matching watchers of a group. Each gets all its events at once. */

import type { RevisionEvents } from './recent-revisions.ts'
import type { EncodedEvents, PreviousVersions, WatchEvent } from './watch-event.ts'
import type { Watcher } from './watcher.ts'
import type { WatcherGroup } from './watcher-group.ts'

/**
 * Returns the number of watchers offered events. Calls `onRefused` for those with a full stream.
 */
export function deliverRevision(
  group: WatcherGroup,
  { revision, events }: RevisionEvents,
  store: PreviousVersions,
  onRefused: (watcher: Watcher) => void,
): number {
  const [event] = events
  if (event === undefined) return 0
  if (events.length > 1) return deliverSeveral(group, revision, events, store, onRefused)
  let offered = 0
  for (const watcher of group.matching(event.key)) {
    if (revision < watcher.next || !watcher.wants(event)) continue
    offered++
    const encoded = encodedFor(watcher, event, store)
    if (!watcher.stream.offer(watcher, encoded, revision)) onRefused(watcher)
  }
  return offered
}

function deliverSeveral(
  group: WatcherGroup,
  revision: number,
  events: readonly WatchEvent[],
  store: PreviousVersions,
  onRefused: (watcher: Watcher) => void,
): number {
  const lists = new EventLists()
  for (const event of events) lists.add(group, revision, event, store)
  return lists.offer(revision, onRefused)
}

/** The events of one revision, collected per watcher. */
export class EventLists {
  readonly #lists: Map<Watcher, Uint8Array[]>

  constructor() {
    this.#lists = new Map()
  }

  add(group: WatcherGroup, revision: number, event: WatchEvent, store: PreviousVersions): void {
    for (const watcher of group.matching(event.key)) {
      if (revision < watcher.next || !watcher.wants(event)) continue
      const encoded = encodedFor(watcher, event, store)
      const known = this.#lists.get(watcher)
      if (known === undefined) this.#lists.set(watcher, [...encoded])
      else known.push(...encoded)
    }
  }

  delete(watcher: Watcher): void {
    this.#lists.delete(watcher)
  }

  /** Returns the number of watchers offered events. Calls `onRefused` if a stream is full. */
  offer(revision: number, onRefused: (watcher: Watcher) => void): number {
    for (const [watcher, events] of this.#lists) {
      if (!watcher.stream.offer(watcher, events, revision)) onRefused(watcher)
    }
    return this.#lists.size
  }
}

function encodedFor(watcher: Watcher, event: WatchEvent, store: PreviousVersions): EncodedEvents {
  return watcher.options.withPrevious ? event.withPrevious(store) : event.plain()
}
