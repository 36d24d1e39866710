/**
 * The watches of one client stream, and its single ordered output queue. The stream and the hub
 * decide what each watch gets and when; the watch service drains the queue.
 *
 * Invariants:
 * - `created` is a watch's first output, and `cancelled` or `compacted` is its last.
 * - A watch gets each event once, in revision order, and no revision spans two outputs.
 * - Watches that are not behind get one output for each revision, in revision order across all of
 *   them, unless the stream gathers. Some clients read only one event of each response.
 * - A progress output at R comes after all events ≤ R.
 * - The queue holds at most its limit of bytes, or a single larger output.
 */

import { assert } from '../base/assert.ts'
import { rangeEnd, rangesOverlap, rangeStart, type KeyRange } from '../base/key-range.ts'
import type { EventQuery } from './event-walk.ts'
import type { SharedEvents, SharedEventTable } from './shared-events.ts'
import type { StoredEventTable } from './stored-events.ts'
import type { EncodedEvents } from './watch-event.ts'
import type { StreamAccount, WatchLimits } from './watch-limits.ts'
import type { EventsOutput, WatchOutput, WatchRejection } from './watch-output.ts'
import { Watcher, type WatchOptions } from './watcher.ts'

/** The memory that an output uses in addition to its events. */
const OUTPUT_OVERHEAD_BYTES = 96
/** The memory of an output whose events are in the store, with its pin. */
const STORED_OUTPUT_BYTES = 1024
/** The memory of a watch, without its keys. */
const WATCH_BYTES = 410
/** Streams share the bytes of a larger revision. A smaller one is cheaper to copy. */
const COPIED_BYTES_MAX = 16 * 1024

/** A stream is filling once it has used this share of its queue. */
const FILLING_SHARE = 0.5

/** The hub, as its streams see it. */
export interface StreamHost {
  /** All revisions up to this one have been offered to the watchers. */
  readonly revision: number
  readonly limits: WatchLimits
  readonly shared: SharedEventTable
  readonly stored: StoredEventTable
  /**
   * The newest small output that cannot grow. Streams with the same watch queue the same object.
   */
  lastOutput: EventsOutput | undefined
  /** Whether this many more bytes fit within the limit for all streams. */
  hasRoom(bytes: number): boolean
  /** Reports a change, positive or negative, in the amount queued. It excludes shared bytes. */
  onQueued(bytes: number, events: number): void
  /** Registers a new watcher. */
  admit(watcher: Watcher): void
  /** Takes the stalled watchers of a stream that has room again. It may fill the queue at once. */
  resume(stream: WatchStream, watchers: readonly Watcher[]): void
  remove(watcher: Watcher): void
  /** Turns calls of the stream's `onRevision` on or off. */
  awaitRevision(stream: WatchStream, awaits: boolean): void
  onClosed(stream: WatchStream): void
}

export class WatchStream {
  readonly #hub: StreamHost
  /** Called when the queue stops being empty. */
  readonly #onOutput: () => void
  /** Called when the queue is half full, or too full for a watcher. */
  readonly #onFilling: (() => void) | undefined
  readonly #account: StreamAccount | undefined
  #awaitsMemory = false
  readonly #bytesMax: number
  readonly #watchers: Map<bigint, Watcher>
  readonly #stalled: Set<Watcher>
  /** Whether a watcher that is not behind has stalled. The others must not overtake it. */
  #isHeldUp = false
  /** Stalled watchers resume once the queue has shrunk by half, so that they do not flap. */
  #resumeBytes = 0
  #queue: WatchOutput[]
  /** The index of the queue's first item in `#queue`. */
  #head: number
  #queuedBytes: number
  #heldBytes: number
  #heldEvents: SharedEvents | undefined
  #nextId: bigint
  #progressWanted: boolean
  #isClosed: boolean

  constructor(
    hub: StreamHost,
    onOutput: () => void,
    onFilling?: () => void,
    account?: StreamAccount,
  ) {
    this.#account = account
    this.#hub = hub
    this.#onOutput = onOutput
    this.#onFilling = onFilling
    this.#bytesMax = onFilling ? hub.limits.gatheringBytes : hub.limits.streamBytes
    this.#watchers = new Map()
    this.#stalled = new Set()
    this.#queue = []
    this.#head = 0
    this.#queuedBytes = 0
    this.#heldBytes = 0
    this.#nextId = 0n
    this.#progressWanted = false
    this.#isClosed = false
  }

  get hasOutput(): boolean {
    return this.#head < this.#queue.length
  }

  get nextOutput(): WatchOutput | undefined {
    return this.#queue[this.#head]
  }

  get outputCount(): number {
    return this.#queue.length - this.#head
  }

  /** Bytes of events in the queue or held by the sender. */
  get bytes(): number {
    return this.#queuedBytes + this.#heldBytes
  }

  get watchCount(): number {
    return this.#watchers.size
  }

  /** Whether a watch with this id is open. */
  has(id: bigint): boolean {
    return this.#watchers.has(id)
  }

  /** Lists the watches of some keys, and whether each has left the queue up to `revision`. */
  watchesOf(keys: KeyRange, revision: number): { range: KeyRange; isCurrent: boolean }[] {
    const watchers = [...this.#watchers.values()].filter(({ options }) =>
      rangesOverlap(options.range, keys),
    )
    const queued = watchers.length === 0 ? [] : this.#queue.slice(this.#head)
    const waiting = new Set(
      queued.flatMap((one) =>
        (one.type === 'events' || one.type === 'stored') && one.revision >= revision
          ? one.watchId
          : [],
      ),
    )
    return watchers.map(({ id, options, state, next }) => {
      const offered = Math.max(next - 1, state === 'synced' ? this.#hub.revision : 0)
      return { range: options.range, isCurrent: offered >= revision && !waiting.has(id) }
    })
  }

  /**
   * Opens a watch; with `id` 0n, the stream picks the id. The checks run in etcd's order, and each
   * rejection is one output.
   */
  create(id: bigint, options: WatchOptions): void {
    if (options.startRevision < 0) return this.reject('compacted')
    if (isEmpty(options.range)) return this.reject('empty-range')
    if (id !== 0n && this.#watchers.has(id)) return this.reject('duplicate-id')
    const watchId = id === 0n ? this.#freeId() : id
    const { revision } = this.#hub
    const next = options.startRevision === 0 ? revision + 1 : options.startRevision
    const watcher = new Watcher(this, watchId, options, next)
    this.#watchers.set(watchId, watcher)
    this.#account?.countWatch(sizeOf(watcher), 1)
    this.#push({ type: 'created', watchId, revision })
    this.#hub.admit(watcher)
  }

  reject(reason: WatchRejection): void {
    this.#push({ type: 'rejected', reason, revision: this.#hub.revision })
  }

  /** Does nothing when there is no such watch, as in etcd. */
  cancel(id: bigint): void {
    const watcher = this.#watchers.get(id)
    if (watcher === undefined) return
    this.#forget(watcher)
    this.#push({ type: 'cancelled', watchId: id, revision: this.#hub.revision })
    this.#answerProgress()
  }

  /** Cancels the watches of keys that the user may no longer read. Returns their ids. */
  revoke(mayRead: (range: KeyRange) => boolean): bigint[] {
    const revoked = [...this.#watchers.values()].filter(({ options }) => !mayRead(options.range))
    for (const watcher of revoked) {
      this.#forget(watcher)
      this.#push({ type: 'revoked', watchId: watcher.id, revision: this.#hub.revision })
    }
    if (revoked.length > 0) this.#answerProgress()
    return revoked.map(({ id }) => id)
  }

  /**
   * Requests one progress output for all watches, sent once each is synced and has reached its
   * start revision. Nothing is sent if the stream has no watches.
   */
  requestProgress(): void {
    this.#progressWanted = true
    this.#answerProgress()
  }

  /** Queues a periodic progress notification for every idle watch that asked for them. */
  notifyProgress(): void {
    const { revision } = this.#hub
    const isIdle = !this.hasOutput
    for (const watcher of this.#watchers.values()) {
      const { progressNotify, startRevision } = watcher.options
      if (!progressNotify) continue
      const isQuiet = isIdle && !watcher.hasRecentEvents
      watcher.hasRecentEvents = false
      if (!isQuiet || watcher.state !== 'synced' || startRevision > revision) continue
      this.#push({ type: 'progress', watchId: watcher.id, revision })
      this.#closeTails()
    }
  }

  /** Removes and returns the next output. */
  take(): WatchOutput | undefined {
    const output = this.#queue[this.#head]
    if (output === undefined) return undefined
    this.#head++
    if (this.#head === this.#queue.length) this.#queue = []
    else if (this.#head >= 64 && this.#head * 2 >= this.#queue.length) {
      this.#queue = this.#queue.slice(this.#head)
    } else return this.#taken(output)
    this.#head = 0
    return this.#taken(output)
  }

  /** Releases an output that was taken, and will not be sent. */
  discard(output: WatchOutput): void {
    if (output.type === 'stored') this.#hub.stored.release(output.events)
  }

  /**
   * Cancels a watch as if the revision had been compacted, so that its client lists again. The
   * sender must drop the watch's outputs up to the cancellation. Returns false if the watch has
   * ended.
   */
  giveUp(id: bigint, revision: number): boolean {
    const watcher = this.#watchers.get(id)
    if (watcher !== undefined) this.endCompacted(watcher, revision + 1)
    return watcher !== undefined
  }

  /** Reports what the sender has taken but not sent yet: bytes of its own, and shared events. */
  hold(bytes: number, events?: SharedEvents): void {
    if (this.#isClosed) return
    if (events !== undefined) this.#hub.shared.retain(events)
    if (this.#heldEvents !== undefined) this.#hub.shared.release(this.#heldEvents)
    this.#heldEvents = events
    this.#hub.onQueued(bytes - this.#heldBytes, 0)
    this.#account?.adjust('transfer', bytes - this.#heldBytes)
    this.#heldBytes = bytes
    this.#resume()
  }

  /** Removes all watches without producing output. */
  close(): void {
    if (this.#isClosed) return
    for (const watcher of this.#watchers.values()) this.#forget(watcher)
    while (this.hasOutput) this.discard(this.take()!)
    this.hold(0)
    this.#hub.awaitRevision(this, false)
    this.#isClosed = true
    this.#hub.onClosed(this)
  }

  // The hub calls the methods below.

  /** Queues all of a watcher's events for one revision, or returns false if they do not fit. */
  offer(watcher: Watcher, events: EncodedEvents, bytes: number, revision: number): boolean {
    if (!this.#accepts(watcher, bytes + OUTPUT_OVERHEAD_BYTES)) return false
    watcher.hasRecentEvents = true
    const { tail } = watcher
    const { outputBytes } = this.#hub.limits
    if (bytes > Math.min(COPIED_BYTES_MAX, outputBytes)) {
      const shared = this.#hub.shared.entryFor(revision, events, bytes)
      this.#pushEvents(watcher, shared.events, bytes, revision, shared)
    } else if (tail !== undefined && tail.bytes + bytes <= outputBytes) {
      extend(tail, events, bytes, revision)
      this.#queuedBytes += bytes
      this.#onQueued(bytes, events.length)
    } else this.#pushEvents(watcher, events, bytes, revision, undefined)
    if (this.#queuedBytes >= FILLING_SHARE * this.#bytesMax) this.#onFilling?.()
    return true
  }

  /** Like `offer`, for events that stay in the store until they are sent. */
  offerStored(watcher: Watcher, query: EventQuery): boolean {
    if (!this.#accepts(watcher, OUTPUT_OVERHEAD_BYTES)) return false
    watcher.hasRecentEvents = true
    watcher.tail = undefined
    const { id: watchId, options } = watcher
    const { revision } = query
    const events = this.#hub.stored.retain(query)
    this.#countStored(1)
    this.#push({ type: 'stored', watchId, revision, events, fragment: options.fragment })
    this.#onFilling?.()
    return true
  }

  stall(watcher: Watcher): void {
    watcher.state = 'stalled'
    this.#stalled.add(watcher)
    this.#isHeldUp ||= !watcher.isBehind
    this.#resumeBytes = Math.min(this.bytes, this.#bytesMax) / 2
    if (this.bytes === 0) this.#awaitMemory()
    this.#onFilling?.()
  }

  /** Cancels a watcher because its next revision has been compacted. */
  endCompacted(watcher: Watcher, compactRevision: number): void {
    this.#forget(watcher)
    this.#push({ type: 'compacted', watchId: watcher.id, compactRevision })
    this.#answerProgress()
  }

  /** The watcher has all events up to `revision`, so its last output may carry that revision. */
  onSynced(watcher: Watcher, revision: number): void {
    if (watcher.tail !== undefined) watcher.tail.revision = revision
    watcher.tail = undefined
    this.#answerProgress()
  }

  onRevision(): void {
    this.#answerProgress()
  }

  get #gathers(): boolean {
    return this.#onFilling !== undefined
  }

  #freeId(): bigint {
    while (this.#watchers.has(this.#nextId)) this.#nextId++
    return this.#nextId++
  }

  #forget(watcher: Watcher): void {
    if (this.#watchers.delete(watcher.id)) this.#account?.countWatch(sizeOf(watcher), -1)
    this.#stalled.delete(watcher)
    this.#hub.remove(watcher)
    watcher.tail = undefined
  }

  #accepts(watcher: Watcher, bytes: number): boolean {
    if (this.#isHeldUp && !watcher.isBehind) return false
    if (this.bytes === 0) return bytes <= COPIED_BYTES_MAX || this.#account?.hasRoom() !== false
    return this.bytes + bytes <= this.#bytesMax && this.#hub.hasRoom(bytes)
  }

  /** An empty queue never drains, so the account resumes its watchers. */
  #awaitMemory(): void {
    if (this.#awaitsMemory) return
    this.#awaitsMemory = true
    this.#account?.retry(() => {
      if (!this.#isClosed && this.#account?.hasRoom() === false) return false
      this.#awaitsMemory = false
      this.#resume()
      return true
    })
  }

  #onQueued(bytes: number, events: number): void {
    this.#hub.onQueued(bytes, events)
    this.#account?.adjust('work', bytes)
  }

  #pushEvents(
    watcher: Watcher,
    events: EncodedEvents,
    bytes: number,
    revision: number,
    shared: SharedEvents | undefined,
  ): void {
    const {
      id: watchId,
      options: { fragment },
    } = watcher
    const mayGrow = shared === undefined && (watcher.isBehind || this.#gathers)
    let output = mayGrow ? undefined : this.#hub.lastOutput
    if (output?.events !== events || output.watchId !== watchId || output.fragment !== fragment) {
      output = {
        type: 'events',
        watchId,
        revision,
        events,
        ownEvents: undefined,
        bytes,
        mayGrow,
        shared,
        fragment,
      }
      if (!mayGrow && shared === undefined) this.#hub.lastOutput = output
    }
    watcher.tail = mayGrow ? output : undefined
    if (shared !== undefined) this.#hub.shared.retain(shared)
    this.#count(output, 1)
    this.#push(output)
  }

  #count({ bytes, events, shared }: EventsOutput, sign: 1 | -1): void {
    const ownBytes = shared === undefined ? bytes : 0
    this.#queuedBytes += sign * (bytes + OUTPUT_OVERHEAD_BYTES)
    this.#onQueued(sign * (ownBytes + OUTPUT_OVERHEAD_BYTES), sign * events.length)
  }

  /** It takes little of the queue, because a watcher that finds no room there has no pin. */
  #countStored(sign: 1 | -1): void {
    this.#queuedBytes += sign * OUTPUT_OVERHEAD_BYTES
    this.#onQueued(sign * STORED_OUTPUT_BYTES, 0)
  }

  #push(output: WatchOutput): void {
    assert(!this.#isClosed, 'a closed stream produces no output')
    const wasEmpty = !this.hasOutput
    this.#queue.push(output)
    if (wasEmpty) this.#onOutput()
  }

  #taken(output: WatchOutput): WatchOutput {
    if (output.type === 'stored') {
      this.#countStored(-1)
      this.#resume()
    }
    if (output.type !== 'events') return output
    const watcher = output.mayGrow ? this.#watchers.get(output.watchId) : undefined
    if (watcher?.tail === output) watcher.tail = undefined
    this.#count(output, -1)
    this.#resume()
    // Another watch of this stream may just have queued the same events.
    if (output.shared !== undefined) this.#hub.shared.release(output.shared)
    return output
  }

  #resume(): void {
    if (this.bytes > this.#resumeBytes) return
    this.#isHeldUp = false
    if (this.#stalled.size === 0) return
    const watchers = [...this.#stalled]
    this.#stalled.clear()
    this.#hub.resume(this, watchers)
  }

  #answerProgress(): void {
    if (!this.#progressWanted) return
    const { revision } = this.#hub
    let starts = 0
    for (const { state, options } of this.#watchers.values()) {
      if (state !== 'synced') return this.#hub.awaitRevision(this, false)
      starts = Math.max(starts, options.startRevision)
    }
    if (starts > revision) return this.#hub.awaitRevision(this, true)
    this.#hub.awaitRevision(this, false)
    this.#progressWanted = false
    if (this.#watchers.size === 0) return
    // A progress output at the end of the queue can answer several requests.
    const last = this.hasOutput ? this.#queue.at(-1) : undefined
    if (last?.type === 'progress' && last.watchId === undefined) last.revision = revision
    else this.#push({ type: 'progress', watchId: undefined, revision })
    this.#closeTails()
  }

  /** Prevents later events from joining an output that is queued before a progress output. */
  #closeTails(): void {
    for (const watcher of this.#watchers.values()) watcher.tail = undefined
  }
}

function extend(
  output: EventsOutput,
  events: EncodedEvents,
  bytes: number,
  revision: number,
): void {
  if (revision <= output.revision) assert(false, 'events come in revision order', { revision })
  // Copy on write: the first list may be shared with other streams.
  output.ownEvents ??= [...output.events]
  output.events = output.ownEvents
  for (const event of events) output.ownEvents.push(event)
  output.bytes += bytes
  output.revision = revision
}

function sizeOf({ options: { range } }: Watcher): number {
  return WATCH_BYTES + rangeStart(range).length + (rangeEnd(range)?.length ?? 0)
}

function isEmpty(range: KeyRange): boolean {
  return range.type === 'half-open' && range.end <= range.start
}
