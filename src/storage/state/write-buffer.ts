/**
 * Buffers writes that have not reached the database, in a map that reads check first and a queue
 * that the flusher drains in order. Every put and delete is a queue item. The map points to each
 * key's newest item until that is flushed.
 */

import type { Key } from '../../base/key.ts'

/** A class, so that V8 never allocates it in the old generation (see raft/cached-entry.ts). */
export class PendingWrite {
  readonly key: Key
  /** undefined deletes. */
  readonly value: Uint8Array | undefined

  constructor(key: Key, value: Uint8Array | undefined) {
    this.key = key
    this.value = value
  }
}

/**
 * The map is rebuilt once this many times its size has passed through it. A Map that grows and
 * shrinks keeps its old entries alive until a full GC (see base/number-map.ts).
 */
const MAP_TURNOVER = 4

/**
 * The approximate memory overhead of an item: the object and its slots in the map and the queue.
 */
const ITEM_OVERHEAD_BYTES = 100

export class WriteBuffer {
  #newest: Map<Key, PendingWrite>
  /** Writes done since the map was made. */
  #mapDoneCount: number
  #queue: PendingWrite[]
  /** The queue's items before this position are taken. */
  #taken: number
  #queuedBytes: number
  #inFlightBytes: number
  #addedCount: number
  #doneCount: number

  constructor() {
    this.#newest = new Map()
    this.#mapDoneCount = 0
    this.#queue = []
    this.#taken = 0
    this.#queuedBytes = 0
    this.#inFlightBytes = 0
    this.#addedCount = 0
    this.#doneCount = 0
  }

  /** Bytes waiting to be taken. */
  get queuedBytes(): number {
    return this.#queuedBytes
  }

  /** Bytes waiting or taken and not done. */
  get bytes(): number {
    return this.#queuedBytes + this.#inFlightBytes
  }

  /** Writes ever added. */
  get addedCount(): number {
    return this.#addedCount
  }

  /** Writes ever done: the oldest ones, since they are taken in order, one batch at a time. */
  get doneCount(): number {
    return this.#doneCount
  }

  get isQueueEmpty(): boolean {
    return this.#taken === this.#queue.length
  }

  find(key: Key): PendingWrite | undefined {
    return this.#newest.get(key)
  }

  /** Returns the newest write of each key, in key order. Later writes do not change the list. */
  pending(): readonly PendingWrite[] {
    return [...this.#newest.values()].sort((a, b) => (a.key < b.key ? -1 : 1))
  }

  add(key: Key, value: Uint8Array | undefined): void {
    const write = new PendingWrite(key, value)
    this.#newest.set(key, write)
    this.#queue.push(write)
    this.#addedCount++
    this.#queuedBytes += costOf(write)
  }

  /**
   * Takes the oldest writes: about `maxBytes`, at most `maxCount`, and at least one. Pass them to
   * done() afterwards.
   */
  take(maxBytes: number, maxCount = Infinity): readonly PendingWrite[] {
    let bytes = 0
    let end = this.#taken
    const last = Math.min(this.#queue.length, this.#taken + maxCount)
    while (end < last && bytes < maxBytes) {
      const write = this.#queue[end]
      if (write !== undefined) bytes += costOf(write)
      end++
    }
    const writes = this.#queue.slice(this.#taken, end)
    this.#taken = end
    if (this.#taken * 2 >= this.#queue.length) {
      this.#queue = this.#queue.slice(this.#taken)
      this.#taken = 0
    }
    this.#queuedBytes -= bytes
    this.#inFlightBytes += bytes
    return writes
  }

  /** `writes` are in the database: reads find them there, unless a newer one is pending. */
  done(writes: readonly PendingWrite[]): void {
    this.#doneCount += writes.length
    for (const write of writes) {
      if (this.#newest.get(write.key) === write) this.#newest.delete(write.key)
      this.#inFlightBytes -= costOf(write)
    }
    this.#mapDoneCount += writes.length
    if (this.#mapDoneCount < MAP_TURNOVER * this.#newest.size) return
    this.#newest = new Map(this.#newest)
    this.#mapDoneCount = 0
  }
}

function costOf(write: PendingWrite): number {
  return write.key.length + (write.value?.length ?? 0) + ITEM_OVERHEAD_BYTES
}
