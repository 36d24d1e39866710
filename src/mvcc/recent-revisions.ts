/**
 * The newest revisions and their changes, in memory. A watcher that is slightly behind catches up
 * from here, in one turn and without reading the disk.
 *
 * Invariant: the revisions are consecutive and end with the store's newest.
 */

import { assert } from '../base/assert.ts'
import type { Change } from './change.ts'
import type { Commit } from './commit.ts'
import { outlineOf, type ChangeRun } from './revision-outline.ts'
import { WatchEvent } from './watch-event.ts'

/** All changes of one main revision, in order. A large one has an outline instead of events. */
export interface RevisionEvents {
  readonly revision: number
  readonly events: readonly WatchEvent[]
  readonly outline?: readonly ChangeRun[] | undefined
}

/**
 * The objects of one change. They outweigh a short record, and fill the heap that the keys need.
 */
export const CHANGE_BYTES = 200

/** A committed revision. Its events are built lazily, because most are never read. */
export class CommittedRevision implements RevisionEvents {
  readonly revision: number
  /** The size of the records of all its changes, and the objects of all but the first. */
  readonly recordBytes: number
  readonly outline: readonly ChangeRun[] | undefined
  readonly #changes: readonly Change[]
  #events: readonly WatchEvent[] | undefined

  constructor(commit: Commit) {
    const { revision, sweeps } = commit
    this.outline = sweeps && outlineOf(commit)
    const changes = sweeps === undefined ? commit.changes : []
    let recordBytes = CHANGE_BYTES * (this.outline?.length ?? changes.length - 1)
    for (const { record } of changes) recordBytes += record.length
    this.revision = revision
    this.recordBytes = recordBytes
    this.#changes = changes
  }

  get events(): readonly WatchEvent[] {
    this.#events ??= this.once().events
    return this.#events
  }

  /** Returns events that this object does not keep, so they are collected while they are young. */
  once(): RevisionEvents {
    const { revision, outline } = this
    const events = this.#changes.map((change, sub) => new WatchEvent(revision, sub, change, false))
    return { revision, events, outline }
  }
}

export class RecentRevisions {
  /** A ring buffer, indexed by revision modulo its length. */
  readonly #ring: (CommittedRevision | undefined)[]
  readonly #bytesMax: number
  #first: number
  #next: number
  #bytes: number
  #nextAtLastDrop = 0

  /**
   * Starts empty, expecting revision `next`. Keeps at most `revisionsMax` revisions and `bytesMax`
   * of records, but always the newest revision.
   */
  constructor(next: number, revisionsMax: number, bytesMax: number) {
    this.#ring = Array.from({ length: revisionsMax })
    this.#bytesMax = bytesMax
    this.#first = next
    this.#next = next
    this.#bytes = 0
  }

  get bytes(): number {
    return this.#bytes
  }

  /** The oldest revision kept, or the next expected one if there is none. */
  get first(): number {
    return this.#first
  }

  /** Whether the revisions take over half of either limit. */
  get isCrowded(): boolean {
    return 2 * this.#bytes > this.#bytesMax || 2 * (this.#next - this.#first) > this.#ring.length
  }

  push(revision: CommittedRevision): void {
    assert(revision.revision === this.#next, 'revisions are consecutive')
    if (this.#next - this.#first === this.#ring.length) this.#drop()
    this.#ring[this.#next++ % this.#ring.length] = revision
    this.#bytes += revision.recordBytes
    while (this.#bytes > this.#bytesMax && this.#next - this.#first > 1) this.#drop()
  }

  /** Returns undefined for a revision that was dropped or does not exist yet. */
  get(revision: number): RevisionEvents | undefined {
    if (revision < this.#first || revision >= this.#next) return undefined
    return this.#ring[revision % this.#ring.length]
  }

  /** Drops all but the newest `count` revisions. */
  keepNewest(count: number): void {
    while (this.#next - this.#first > count) this.#drop()
  }

  /** Drops the revisions that were already here at the last call, except the newest. */
  dropOld(): void {
    while (this.#first < Math.min(this.#nextAtLastDrop, this.#next - 1)) this.#drop()
    this.#nextAtLastDrop = this.#next
  }

  #drop(): void {
    const at = this.#first++ % this.#ring.length
    this.#bytes -= this.#ring[at]!.recordBytes
    this.#ring[at] = undefined
  }
}
