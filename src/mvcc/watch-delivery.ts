/** Delivers one revision to the matching watchers of a group. Each gets all its events at once. */

import type { RevisionEvents } from './recent-revisions.ts'
import type { EncodedEvents, PreviousVersions, WatchEvent } from './watch-event.ts'
import type { Watcher } from './watcher.ts'
import type { WatcherGroup } from './watcher-group.ts'

/** The memory that an event uses in addition to its bytes. */
const EVENT_OVERHEAD_BYTES = 16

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
  for (const watchers of group.matching(event.key)) {
    for (const watcher of watchers) {
      if (revision < watcher.next || !watcher.wants(event)) continue
      offered++
      const encoded = encodedFor(watcher, event, store)
      if (!watcher.stream.offer(watcher, encoded, sizeOf(encoded), revision)) onRefused(watcher)
    }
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

/** Watchers of one range that want the same events. */
interface Audience {
  readonly watchers: [Watcher, ...Watcher[]]
  readonly events: Uint8Array[]
}

/** The events of one revision, collected once for each audience, however many watchers it has. */
export class EventLists {
  readonly #audiences = new Map<ReadonlySet<Watcher>, readonly Audience[]>()

  add(group: WatcherGroup, revision: number, event: WatchEvent, store: PreviousVersions): void {
    for (const ofRange of group.matching(event.key)) {
      if (!this.#audiences.has(ofRange))
        this.#audiences.set(ofRange, audiencesOf(ofRange, revision))
      for (const { watchers, events } of this.#audiences.get(ofRange)!) {
        if (watchers[0].wants(event)) events.push(...encodedFor(watchers[0], event, store))
      }
    }
  }

  /**
   * Returns the number of watchers offered events, and skips those that have left the group. Calls
   * `onRefused` if a stream is full.
   */
  offer(revision: number, onRefused: (watcher: Watcher) => void): number {
    let offered = 0
    for (const [ofRange, audiences] of this.#audiences) {
      for (const { watchers, events } of audiences) {
        const bytes = sizeOf(events)
        for (const watcher of watchers) {
          if (events.length === 0 || !ofRange.has(watcher)) continue
          offered++
          if (!watcher.stream.offer(watcher, events, bytes, revision)) onRefused(watcher)
        }
      }
    }
    return offered
  }
}

function audiencesOf(ofRange: ReadonlySet<Watcher>, revision: number): Audience[] {
  const audiences: Audience[] = []
  for (const watcher of ofRange) {
    if (revision < watcher.next) continue
    const audience = audiences.find(({ watchers }) => wantsSame(watchers[0], watcher))
    if (audience === undefined) audiences.push({ watchers: [watcher], events: [] })
    else audience.watchers.push(watcher)
  }
  return audiences
}

function wantsSame({ options: a }: Watcher, { options: b }: Watcher): boolean {
  if (a.withPrevious !== b.withPrevious) return false
  return a.withoutPuts === b.withoutPuts && a.withoutDeletes === b.withoutDeletes
}

function sizeOf(events: EncodedEvents): number {
  let bytes = 0
  for (const event of events) bytes += event.length + EVENT_OVERHEAD_BYTES
  return bytes
}

function encodedFor(watcher: Watcher, event: WatchEvent, store: PreviousVersions): EncodedEvents {
  return watcher.options.withPrevious ? event.withPrevious(store) : event.plain()
}
