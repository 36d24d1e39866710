/**
 * Watchers of keys that a sweep deletes. A sweep reports its keys in slices, so these watchers get
 * its revision once it is fully written, and later revisions only after that:
 *
 *     revision    R: sweep   R+1   R+2   …
 *                 written ├──┤ pending
 *                       once R is written: send R, R+1, R+2, …, then the watchers are synced
 *
 * They miss nothing: a pin keeps their events readable through any compaction.
 */

import { assert } from '../base/assert.ts'
import type { Change } from './change.ts'
import type { CommittedRevision } from './recent-revisions.ts'
import type { Pin, Store } from './store.ts'
import type { Sweep } from './sweep.ts'
import { deliverRevision, EventLists } from './watch-delivery.ts'
import { WatchEvent, type PreviousVersions } from './watch-event.ts'
import type { Watcher } from './watcher.ts'
import { WatcherGroup } from './watcher-group.ts'

interface Waiting {
  readonly committed: CommittedRevision
  /** The revision's sweeps; their deletions are not in `committed`. */
  readonly sweeps: readonly Sweep[]
}

export class DeferredWatchers {
  readonly #pin: Pin
  /** Looks up previous versions as if nothing had been compacted since the sweep. */
  readonly #history: PreviousVersions
  readonly #onRefused: (watcher: Watcher) => void
  readonly #group: WatcherGroup
  readonly #members: Set<Watcher>
  #waiting: Waiting[]
  /** The index of the queue's first item in `#waiting`. */
  #head: number
  #bytes: number
  /** The last revision that was fully delivered. */
  #position: number
  /** The events collected so far for the first queued revision, if it has sweeps. */
  #lists: EventLists
  /** How many of that revision's other events are in `#lists`. */
  #listed: number

  /** `revision` is the sweep's revision. */
  constructor(store: Store, revision: number, onRefused: (watcher: Watcher) => void) {
    const { compactedRevision } = store
    this.#pin = store.pin(Math.max(revision - 1, compactedRevision))
    this.#history = {
      compactedRevision,
      versionAt: (key, at) => store.versionAt(key, at),
      recordOnce: (at) => store.recordOnce(at),
    }
    this.#onRefused = onRefused
    this.#group = new WatcherGroup()
    this.#members = new Set()
    this.#waiting = []
    this.#head = 0
    this.#bytes = 0
    this.#position = revision - 1
    this.#lists = new EventLists()
    this.#listed = 0
  }

  /** The size of the queued records. */
  get bytes(): number {
    return this.#bytes
  }

  add(watcher: Watcher): void {
    this.#members.add(watcher)
    this.#group.add(watcher)
  }

  remove(watcher: Watcher): void {
    if (this.#members.delete(watcher)) this.#group.delete(watcher)
  }

  push(committed: CommittedRevision, sweeps: readonly Sweep[]): void {
    this.#waiting.push({ committed, sweeps })
    this.#bytes += committed.recordBytes
  }

  onSwept(sweep: Sweep, changes: readonly Change[]): void {
    if (!this.#waiting.some(({ sweeps }) => sweeps.includes(sweep))) return
    this.step(Infinity)
    const next = this.#waiting[this.#head]
    assert(next?.sweeps.includes(sweep) === true, 'sweeps are written in order')
    const { revision } = sweep
    this.#list(next.committed, sweep.changesBefore)
    for (const change of changes) {
      this.#lists.add(this.#group, revision, new WatchEvent(revision, change, false), this.#history)
    }
    if (!sweep.isWritten || sweep !== next.sweeps.at(-1)) return
    this.#list(next.committed, Infinity)
    const lists = this.#lists
    this.#lists = new EventLists()
    this.#listed = 0
    lists.offer(revision, (watcher) => this.#refused(watcher, revision))
    this.#taken(next)
  }

  /** Delivers about `max` revisions. Returns false at a sweep or when the queue is empty. */
  step(max: number): boolean {
    for (let i = 0; i < max; i++) {
      const next = this.#waiting[this.#head]
      if (next === undefined || next.sweeps.length > 0) return false
      const { revision } = next.committed
      i += deliverRevision(this.#group, next.committed, this.#history, (watcher) =>
        this.#refused(watcher, revision),
      )
      this.#taken(next)
    }
    return true
  }

  /** True when the queue is empty. */
  get isDone(): boolean {
    return this.#head === this.#waiting.length
  }

  /** Returns the remaining watchers, with their positions updated. */
  end(): readonly Watcher[] {
    this.#pin.release()
    for (const watcher of this.#members) watcher.next = Math.max(watcher.next, this.#position + 1)
    return [...this.#members]
  }

  /** Collects the revision's events before index `end`. */
  #list({ revision, events }: CommittedRevision, end: number): void {
    for (const event of events.slice(this.#listed, end)) {
      this.#lists.add(this.#group, revision, event, this.#history)
      this.#listed++
    }
  }

  #taken({ committed }: Waiting): void {
    this.#position = committed.revision
    this.#bytes -= committed.recordBytes
    this.#head++
    if (this.#head * 2 < this.#waiting.length) return
    this.#waiting = this.#waiting.slice(this.#head)
    this.#head = 0
  }

  #refused(watcher: Watcher, revision: number): void {
    this.remove(watcher)
    watcher.next = revision
    this.#onRefused(watcher)
  }
}
