/**
 * A watcher's events of a large revision, which stay in the store until its stream reaches them.
 * Streams that want the same events share one object, and so one pin, one measurement of the size,
 * and the slices that were read last.
 *
 * Invariant: an object has a pin from its first reference until its last, unless it is lost.
 */

import { rangeEnd, rangeStart } from '../base/key-range.ts'
import { SerialQueue } from '../base/serial-queue.ts'
import { encodeEvents } from './event-encoding.ts'
import { EventWalk, WALK_START, type EventQuery, type WalkPosition } from './event-walk.ts'
import { SharedEvents, type SharedEventTable } from './shared-events.ts'
import type { Pin, Store } from './store.ts'

/** A compaction waits for this many calls of `age`, so that a stuck client cannot block it. */
const PATIENCE_CALLS = 6

export interface EventSlice {
  /** Has one buffer with all events of the slice. */
  readonly shared: SharedEvents
  readonly count: number
  /** The position of the next slice. Undefined in the last one. */
  readonly rest: WalkPosition | undefined
}

/** Returns the size of some encoded events in a client's format. It must be additive. */
export type SliceSize = (events: Uint8Array) => number

interface Measurement {
  bytes: number
  /** The position of the next slice. Undefined at the end. */
  rest: WalkPosition | undefined
}

/** The caller must ask again: in a later turn, or once `disk` has resolved. */
export interface Unfinished {
  readonly disk: Promise<void> | undefined
}

export interface SliceLimits {
  readonly sliceBytes: number
  /** Returns the memory for the newest slices. A response that fits is read only once. */
  readonly keptBytes: () => number
}

export class StoredEvents {
  readonly query: EventQuery
  readonly name: string
  references = 0
  pin: Pin | undefined
  /** The calls of `age` for which a compaction has waited. */
  overdueCalls = 0
  readonly measurements = new Map<SliceSize, Measurement>()
  /** The walks that have not found their slice yet, by its position. */
  readonly walks = new Map<string, EventWalk>()

  constructor(query: EventQuery) {
    this.query = query
    this.name = nameOf(query)
  }

  /** Whether the events can no longer be read, because of a compaction or a snapshot. */
  get isLost(): boolean {
    return this.pin === undefined
  }
}

export class StoredEventTable {
  readonly #store: Store
  readonly #shared: SharedEventTable
  readonly #limits: SliceLimits
  readonly #entries = new Map<string, StoredEvents>()
  /** The newest slices, oldest first. */
  readonly #slices = new Map<string, EventSlice>()
  #sliceBytes = 0
  readonly #disk = new SerialQueue()
  readonly #prefetches = new Map<EventWalk, Promise<void>>()
  #isPaused = false

  constructor(store: Store, shared: SharedEventTable, limits: SliceLimits) {
    this.#store = store
    this.#shared = shared
    this.#limits = limits
  }

  /** The revision must not be compacted. The caller must `release` the result. */
  retain(query: EventQuery): StoredEvents {
    const fresh = new StoredEvents(query)
    const entry = this.#entries.get(fresh.name) ?? fresh
    if (entry.references++ > 0 || this.#isPaused) return entry
    entry.pin = this.#store.pin(query.withPrevious ? query.revision - 1 : query.revision)
    this.#entries.set(entry.name, entry)
    return entry
  }

  release(entry: StoredEvents): void {
    if (--entry.references === 0) this.#drop(entry)
  }

  /** Does a slice of the work of finding the size of all events. */
  measure(entry: StoredEvents, sizeOf: SliceSize): number | Unfinished {
    const measured = entry.measurements.get(sizeOf) ?? { bytes: 0, rest: WALK_START }
    entry.measurements.set(sizeOf, measured)
    if (measured.rest === undefined) return measured.bytes
    const slice = this.sliceAt(entry, measured.rest)
    if ('disk' in slice) return slice
    if (slice.count > 0) measured.bytes += sizeOf(slice.shared.joined)
    measured.rest = slice.rest
    return slice.rest === undefined ? measured.bytes : { disk: undefined }
  }

  sliceAt(entry: StoredEvents, position: WalkPosition): EventSlice | Unfinished {
    const name = `${entry.name} ${position.sub}`
    const known = this.#slices.get(name)
    if (known !== undefined) return known
    const walk =
      entry.walks.get(name) ??
      new EventWalk(this.#store, entry.query, this.#limits.sliceBytes, position)
    const read = this.#prefetches.has(walk) ? undefined : walk.read()
    if (read === undefined) {
      entry.walks.set(name, walk)
      return this.#unfinished(entry, walk)
    }
    entry.walks.delete(name)
    const { events, bytes, rest } = read
    const shared = new SharedEvents(entry.query.revision, [encodeEvents(events, bytes)], bytes)
    return this.#keep(name, { shared, count: events.length, rest })
  }

  /** Call it every few seconds. */
  age(): void {
    this.#trim(0)
    for (const entry of this.#entries.values()) {
      const isInTheWay = entry.pin!.revision < this.#store.compactedRevision
      if (isInTheWay && ++entry.overdueCalls > PATIENCE_CALLS) this.#drop(entry)
    }
  }

  /** Loses all events, and those that are retained until `resume`. */
  pause(): void {
    this.#isPaused = true
    for (const entry of this.#entries.values()) this.#drop(entry)
  }

  resume(): void {
    this.#isPaused = false
  }

  #drop(entry: StoredEvents): void {
    if (entry.isLost) return
    entry.pin?.release()
    entry.pin = undefined
    this.#entries.delete(entry.name)
    if (this.#entries.size === 0) this.#trim(0)
  }

  /** One walk at a time uses the disk's threads, which the Raft log may need too. */
  #unfinished(entry: StoredEvents, walk: EventWalk): Unfinished {
    if (walk.isCold && !this.#prefetches.has(walk)) {
      const prefetch = async (): Promise<void> => {
        await walk.prefetch(() => entry.isLost)
        this.#prefetches.delete(walk)
      }
      this.#prefetches.set(walk, this.#disk.run(prefetch))
    }
    return { disk: this.#prefetches.get(walk) }
  }

  #keep(name: string, slice: EventSlice): EventSlice {
    this.#trim(this.#limits.keptBytes() - slice.shared.bytes)
    this.#slices.set(name, slice)
    this.#sliceBytes += slice.shared.bytes
    this.#shared.retain(slice.shared)
    return slice
  }

  #trim(maxBytes: number): void {
    for (const [name, { shared }] of this.#slices) {
      if (maxBytes > 0 && this.#sliceBytes <= maxBytes) return
      this.#slices.delete(name)
      this.#sliceBytes -= shared.bytes
      this.#shared.release(shared)
    }
  }
}

function nameOf(query: EventQuery): string {
  const { revision, range, withoutPuts, withoutDeletes, withPrevious } = query
  const filter = [withoutPuts, withoutDeletes, withPrevious, rangeStart(range), rangeEnd(range)]
  return JSON.stringify([revision, ...filter])
}
