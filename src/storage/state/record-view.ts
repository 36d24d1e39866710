/**
 * A point-in-time view of a state database, read in batches. It merges the stored records with the
 * writes that were still buffered, and leaves out the discarded ones.
 *
 *     stored     a  b     d  e
 *     pending       b'  c  d̸           ─►  a  b'  c  e
 */

import { keyFromBytes, keyToBytes } from '../../base/key.ts'
import type { Key } from '../../base/key.ts'
import type { BackendRecord } from '../../base/ports.ts'
import type { OpenRead, ViewHost } from '../open-reads.ts'
import type { RecordView } from '../ports.ts'
import type { DeadFilter } from './dead-filter.ts'
import type { StoredRecords } from './stored-records.ts'
import { ViewEndedError } from '../transfer-errors.ts'
import type { PendingWrite } from './write-buffer.ts'

const BATCH_RECORDS = 1000
const BATCH_BYTES = 256 * 1024

type Batch = readonly BackendRecord[]

/** Gets the number of records in a view that was read to its end. Rejects to fail the read. */
export type CheckCount = (count: number) => Promise<void>

export class LevelRecordView implements RecordView, OpenRead, AsyncIterator<Batch, undefined> {
  readonly #stored: StoredRecords
  readonly #pending: readonly PendingWrite[]
  readonly #dead: DeadFilter
  readonly #host: ViewHost
  readonly #checkCount: CheckCount | undefined
  #count = 0
  #pendingAt: number
  /** Not handed out yet. */
  #merged: BackendRecord[]
  #closing: Promise<void> | undefined
  /** The store aborted the view while it was being read. */
  #isEnded: boolean

  /**
   * `pending` holds the buffered writes, one per key and in key order. It may include writes that
   * have since been stored.
   */
  constructor(
    stored: StoredRecords,
    pending: readonly PendingWrite[],
    dead: DeadFilter,
    host: ViewHost,
    checkCount?: CheckCount,
  ) {
    this.#stored = stored
    this.#pending = pending
    this.#dead = dead
    this.#host = host
    this.#checkCount = checkCount
    this.#pendingAt = 0
    this.#merged = []
    this.#closing = undefined
    this.#isEnded = false
  }

  [Symbol.asyncIterator](): this {
    return this
  }

  async next(): Promise<IteratorResult<Batch, undefined>> {
    const value = await this.#nextBatch()
    if (this.#isEnded) throw new ViewEndedError()
    this.#count += value.length
    if (value.length > 0) return { done: false, value }
    const isAtEnd = this.#closing === undefined
    await this.close()
    if (isAtEnd) await this.#checkCount?.(this.#count)
    return { done: true, value: undefined }
  }

  async return(): Promise<IteratorResult<Batch, undefined>> {
    await this.close()
    return { done: true, value: undefined }
  }

  close(): Promise<void> {
    this.#closing ??= this.#close()
    return this.#closing
  }

  end(): Promise<void> {
    this.#isEnded = true
    return this.close()
  }

  async #close(): Promise<void> {
    await this.#stored.close()
    this.#host.onEnded(this)
  }

  /** Returns an empty batch at the end, and after the view is closed. */
  async #nextBatch(): Promise<Batch> {
    try {
      while (this.#closing === undefined) {
        const batch = await this.#read()
        const live = this.#dead.apply(batch)
        if (live.length > 0 || batch.length === 0) return live
      }
      return []
    } catch (error) {
      // An error caused by closing the view during a read is not a failure.
      if (this.#closing !== undefined) return []
      await this.close()
      throw this.#host.onReadError(error)
    }
  }

  async #read(): Promise<Batch> {
    while (this.#merged.length === 0) {
      const stored = await this.#stored.next()
      if (stored.length === 0) {
        while (this.#mergePending(undefined) !== undefined);
        break
      }
      if (this.#pendingAt === this.#pending.length) return stored
      for (const record of stored) {
        const isReplaced = this.#mergePendingUpTo(record.key)
        if (!isReplaced) this.#merged.push(record)
      }
    }
    return this.#takeBatch()
  }

  /**
   * Merges the pending writes up to and including the key `stored`. Returns whether one has that
   * key.
   */
  #mergePendingUpTo(stored: Uint8Array): boolean {
    if (this.#pendingAt === this.#pending.length) return false
    const end = keyFromBytes(stored)
    let merged = this.#mergePending(end)
    while (merged !== undefined && merged < end) merged = this.#mergePending(end)
    return merged === end
  }

  /** Merges the next pending write unless its key is above `last`, and returns its key. */
  #mergePending(last: Key | undefined): Key | undefined {
    const write = this.#pending[this.#pendingAt]
    if (write === undefined || (last !== undefined && write.key > last)) return undefined
    this.#pendingAt++
    const { key, value } = write
    if (value !== undefined) this.#merged.push({ key: keyToBytes(key), value })
    return key
  }

  #takeBatch(): Batch {
    let bytes = 0
    let count = 0
    for (const { key, value } of this.#merged) {
      if (count === BATCH_RECORDS || bytes >= BATCH_BYTES) break
      bytes += key.length + value.length
      count++
    }
    return this.#merged.splice(0, count)
  }
}
