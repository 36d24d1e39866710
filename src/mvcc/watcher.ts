/** One watch on one stream: its options and its position. */

import type { EventFilter, EventQuery } from './event-walk.ts'
import type { EventsOutput } from './watch-output.ts'
import type { EncodedEvents, WatchEvent } from './watch-event.ts'

export interface WatchOptions extends EventFilter {
  /** The first revision to deliver; 0 means the next one. */
  readonly startRevision: number
  readonly progressNotify: boolean
  readonly fragment: boolean
}

/**
 * - synced: gets each revision as it is committed.
 * - starving: is behind, and waits for a catch-up round.
 * - feeding: is in a catch-up round.
 * - stalled: waits for room in its stream.
 * - ended: gets nothing more.
 */
export type WatcherState = 'synced' | 'starving' | 'feeding' | 'stalled' | 'ended'

/** The methods of a WatchStream that the hub calls for one of its watchers. */
export interface WatcherStream {
  offer(watcher: Watcher, events: EncodedEvents, bytes: number, revision: number): boolean
  offerStored(watcher: Watcher, query: EventQuery): boolean
  stall(watcher: Watcher): void
  endCompacted(watcher: Watcher, compactRevision: number): void
  onSynced(watcher: Watcher, revision: number): void
}

export class Watcher {
  readonly stream: WatcherStream
  readonly id: bigint
  readonly options: WatchOptions
  state: WatcherState
  /**
   * The next revision to deliver. While the watcher is synced, the hub's next revision applies
   * instead if it is greater, so a commit need not touch the watchers of other keys.
   */
  next: number
  /**
   * Whether it has needed a catch-up round since it was last synced. A mere stall does not count.
   */
  isBehind: boolean
  /** The watcher's last queued output, as long as events may be appended to it. */
  tail: EventsOutput | undefined
  /** Whether events were queued since the last progress notification was due. */
  hasRecentEvents: boolean

  constructor(stream: WatcherStream, id: bigint, options: WatchOptions, next: number) {
    this.stream = stream
    this.id = id
    this.options = options
    this.state = 'ended'
    this.next = next
    this.isBehind = false
    this.tail = undefined
    this.hasRecentEvents = false
  }

  wants({ type }: WatchEvent): boolean {
    return type === 'put' ? !this.options.withoutPuts : !this.options.withoutDeletes
  }
}
