/**
 * The watch hub receives every commit, and ensures that each watcher gets every revision that it
 * wants, once and in order.
 *
 *              start ≤ newest                     caught up
 *     create ────────────────► starving ─► feeding ────────► synced ◄── create, start later or 0
 *                                  ▲          │ stream full    │ stream full
 *                                  └────── stalled ◄───────────┘
 *
 * Synced watchers are notified on each commit, and only watchers of changed keys cost time. The
 * caller of `beginRound` feeds watchers that are behind from history. A full stream costs no extra
 * memory: its watchers keep their position and resume when it drains, at once if their next
 * revisions are in memory (queue-refill.ts). A watcher whose next revision is compacted is canceled
 * with the compacted revision. A large revision is never listed: each stream gets a reference to
 * it, and reads its events from the store (stored-events.ts).
 *
 * Invariants: commits have consecutive revisions; a synced watcher needs nothing at or below
 * `revision`; a stalled or starving one does.
 */

import { assert, failStop } from '../base/assert.ts'
import type { Commit, Store } from './store.ts'
import { ApplyPace } from './apply-pace.ts'
import { CatchUpRound } from './catch-up-round.ts'
import { QueueRefill } from './queue-refill.ts'
import { CommittedRevision, RecentRevisions } from './recent-revisions.ts'
import { SharedEventTable } from './shared-events.ts'
import { StoredEventTable } from './stored-events.ts'
import { WatchDelivery } from './watch-delivery.ts'
import {
  WATCH_LIMITS,
  type StreamAccount,
  type WatchLimits,
  type WatchMemory,
} from './watch-limits.ts'
import { WatchStream, type StreamHost } from './watch-stream.ts'
import type { Watcher } from './watcher.ts'
import { WatcherGroup } from './watcher-group.ts'

const UNLIMITED: WatchMemory = { spareBytes: Infinity, adjustShared: () => undefined }
/**
 * Events can be read again from history, so they take only this much of the account's spare memory.
 */
const QUEUED_SHARE = 1 / 4
/**
 * While no watcher is behind, only this many revisions stay in memory, for watches that follow a
 * list. More would outlive two scavenges, and then wait for a full collection.
 */
const SPARE_REVISIONS = 64

export class WatchHub {
  readonly stored: StoredEventTable
  readonly #limits: WatchLimits
  readonly #memory: WatchMemory
  readonly #store: Store
  #revision: number
  #recent: RecentRevisions
  readonly #synced: WatcherGroup
  /** In the order in which they will be fed. */
  readonly #starving: Set<Watcher>
  readonly #streams: Set<WatchStream>
  readonly #awaiting: Set<WatchStream>
  readonly #host: StreamHost
  readonly #delivery: WatchDelivery
  readonly #refill: QueueRefill
  readonly #pace = new ApplyPace()
  readonly #shared = new SharedEventTable((bytes) => this.#memory.adjustShared(bytes))
  #round: CatchUpRound | undefined
  #onStarving: () => void
  #watcherCount: number
  #bytes: number
  #events: number

  constructor(store: Store, limits = WATCH_LIMITS, memory = UNLIMITED) {
    this.#memory = memory
    this.#limits = limits
    this.#store = store
    this.#revision = store.currentRevision
    this.#recent = this.#emptyRecent(this.#revision)
    this.#synced = new WatcherGroup()
    this.#starving = new Set()
    this.#streams = new Set()
    this.#awaiting = new Set()
    this.stored = new StoredEventTable(store, this.#shared, {
      sliceBytes: limits.sliceBytes,
      keptBytes: () => Math.max(limits.recentBytes, this.#queuedBytesMax / 2),
    })
    this.#host = this.#makeHost()
    this.#delivery = new WatchDelivery(store, limits.listedBytes)
    this.#refill = new QueueRefill(store, this.#delivery, (revision) =>
      revision > this.#revision
        ? undefined
        : (this.#recent.get(revision) ?? this.#round?.batched(revision)),
    )
    this.#round = undefined
    this.#onStarving = () => undefined
    this.#watcherCount = 0
    this.#bytes = 0
    this.#events = 0
    store.observeBumps(() => this.onAdopted())
  }

  /** The newest revision delivered. */
  get revision(): number {
    return this.#revision
  }

  /** The recent revisions that are kept for watchers that fall behind. */
  get cacheBytes(): number {
    return this.#recent.bytes
  }

  get streamCount(): number {
    return this.#streams.size
  }

  get watcherCount(): number {
    return this.#watcherCount
  }

  /** The number of watchers that are behind. */
  get slowCount(): number {
    return this.#watcherCount - this.#synced.size
  }

  /**
   * Returns the bytes of entries that the next Ready may apply (apply-pace.ts). Call it once for
   * each.
   */
  takeTurn(unappliedBytes: number, nowMs: number): number {
    return this.#pace.takeTurn(this.slowCount, unappliedBytes, nowMs)
  }

  /** Whether any watcher needs a catch-up round. */
  get hasStarving(): boolean {
    return this.#starving.size > 0
  }

  /** Bytes of events queued on all streams. A large revision counts once, until it is sent. */
  get waitingBytes(): number {
    return this.#bytes + this.#shared.bytes
  }

  /** The number of events queued on all streams. */
  get waitingEvents(): number {
    return this.#events
  }

  /** Calls `listener` whenever a watcher needs a catch-up round. The listener must run rounds. */
  onStarving(listener: () => void): void {
    this.#onStarving = listener
  }

  /**
   * Calls `onOutput` whenever the stream's queue stops being empty, and `onFilling` when it gets
   * full.
   */
  open(onOutput: () => void, onFilling?: () => void, account?: StreamAccount): WatchStream {
    const stream = new WatchStream(this.#host, onOutput, onFilling, account)
    this.#streams.add(stream)
    return stream
  }

  /** Call it every few seconds. A watcher that is further behind reads from the store. */
  dropOldRevisions(): void {
    this.#recent.dropOld()
    this.stored.age()
  }

  /** Must be called right after each transaction. Ignores those that changed nothing. */
  onCommit(commit: Commit): void {
    const { revision, changes, sweeps } = commit
    if (changes.length === 0 && sweeps === undefined) return
    assert(revision === this.#revision + 1, 'the hub receives every revision')
    const committed = new CommittedRevision(commit)
    this.#pace.onWritten(committed.recordBytes)
    if (this.slowCount === 0) this.#recent.keepNewest(SPARE_REVISIONS)
    this.#recent.push(committed)
    if (this.#synced.size > 0)
      this.#delivery.deliver(this.#synced, committed.once(), (watcher) => this.#fallBehind(watcher))
    this.#revision = revision
    for (const stream of this.#awaiting) stream.onRevision()
  }

  /**
   * Must be called in the same turn in which the store adopts a snapshot. No watcher has seen the
   * revisions in between, so each catches up from its own position, or is canceled if that is
   * compacted in the new state. A running round holds no pin, so it reads only from memory, and
   * those revisions remain valid.
   */
  onAdopted(): void {
    const { currentRevision } = this.#store
    assert(currentRevision >= this.#revision, 'an adopted state is not older')
    const attached = [...this.#synced.watchers(), ...this.#starving]
    for (const watcher of attached) {
      this.#detach(watcher)
      // No watcher counts as synced with the new state until its position has been checked.
      watcher.state = 'starving'
    }
    this.stored.resume()
    this.#revision = currentRevision
    this.#recent = this.#emptyRecent(this.#revision)
    // Output for one watcher may cause its stream to cancel another.
    for (const watcher of attached) if (watcher.state === 'starving') this.#classify(watcher)
  }

  /**
   * Starts a round for the longest-waiting watcher and those near its position. Returns undefined
   * if none is waiting. Call `endRound` before starting the next.
   */
  beginRound(): CatchUpRound | undefined {
    assert(this.#round === undefined, 'one round at a time')
    this.#endCompacted()
    const [lead] = this.#starving
    if (lead === undefined) return undefined
    const last = Math.min(this.#revision, lead.next + this.#limits.roundRevisions - 1)
    const members = [...this.#starving].filter(({ next }) => next >= lead.next && next <= last)
    for (const watcher of members) {
      this.#starving.delete(watcher)
      watcher.state = 'feeding'
    }
    const batchBytes = Math.floor((this.#limits.recentBytes / 2) * (this.#memory.cacheShare ?? 1))
    this.#round = new CatchUpRound(this.#store, this.#delivery, this.#recent, batchBytes, members, {
      first: lead.next,
      last,
    })
    return this.#round
  }

  /** Marks the watchers that have caught up as synced. The others wait for another round. */
  endRound(round: CatchUpRound): void {
    if (this.#round !== round) return
    this.#round = undefined
    for (const watcher of round.end()) this.#classify(watcher)
  }

  get #queuedBytesMax(): number {
    return Math.min(this.#limits.totalBytes, this.#memory.spareBytes * QUEUED_SHARE)
  }

  #emptyRecent(upTo: number): RecentRevisions {
    const { recentRevisions, recentBytes } = this.#limits
    return new RecentRevisions(upTo + 1, recentRevisions, recentBytes)
  }

  #makeHost(): StreamHost {
    const revision = (): number => this.#revision
    return {
      get revision() {
        return revision()
      },
      limits: this.#limits,
      shared: this.#shared,
      stored: this.stored,
      lastOutput: undefined,
      hasRoom: (bytes) => this.waitingBytes + bytes <= this.#queuedBytesMax,
      onQueued: (bytes, events) => {
        this.#bytes += bytes
        this.#events += events
      },
      admit: (watcher) => failStop('the watch hub', () => this.#admit(watcher)),
      resume: (stream, watchers) => failStop('the watch hub', () => this.#resume(stream, watchers)),
      remove: (watcher) => failStop('the watch hub', () => this.#remove(watcher)),
      awaitRevision: (stream, awaits) => {
        if (awaits) this.#awaiting.add(stream)
        else this.#awaiting.delete(stream)
      },
      onClosed: (stream) => {
        this.#streams.delete(stream)
        this.#pace.onClosed(stream)
      },
    }
  }

  #admit(watcher: Watcher): void {
    this.#watcherCount++
    this.#classify(watcher)
  }

  #resume(stream: WatchStream, watchers: readonly Watcher[]): void {
    this.#pace.onDrained(stream, watchers)
    for (const watcher of this.#refill.run(stream, watchers)) {
      if (this.#round?.join(watcher) !== true) this.#classify(watcher)
    }
  }

  /** Sets the watcher's state from its position: canceled as compacted, synced or starving. */
  #classify(watcher: Watcher): void {
    if (watcher.next < this.#store.compactedRevision) {
      watcher.state = 'starving'
      watcher.stream.endCompacted(watcher, this.#store.compactedRevision)
    } else if (watcher.next > this.#revision) {
      watcher.state = 'synced'
      watcher.isBehind = false
      this.#synced.add(watcher)
      watcher.stream.onSynced(watcher, this.#revision)
    } else {
      watcher.state = 'starving'
      watcher.isBehind = true
      this.#starving.add(watcher)
      this.#onStarving()
    }
  }

  #detach(watcher: Watcher): void {
    switch (watcher.state) {
      case 'synced':
        this.#synced.delete(watcher)
        watcher.next = Math.max(watcher.next, this.#revision + 1)
        return
      case 'starving':
        this.#starving.delete(watcher)
        return
      case 'feeding':
        this.#round?.remove(watcher)
        return
      case 'stalled':
      case 'ended':
    }
  }

  #remove(watcher: Watcher): void {
    this.#detach(watcher)
    watcher.state = 'ended'
    this.#watcherCount--
  }

  /** Called during a commit, so the watcher resumes at the revision that did not fit. */
  #fallBehind(watcher: Watcher): void {
    this.#detach(watcher)
    watcher.stream.stall(watcher)
  }

  #endCompacted(): void {
    const { compactedRevision } = this.#store
    for (const watcher of this.#starving) {
      if (watcher.next < compactedRevision) watcher.stream.endCompacted(watcher, compactedRevision)
    }
  }
}
