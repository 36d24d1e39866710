/**
 * What a database has stored, as it is at one moment and in the order of keys: from LevelDB's iterator,
 * which takes any interval at any time, or from its tables, which is faster by far.
 */

import type { BackendRecord } from '../../base/ports.ts'
import type { LevelDatabase, LevelIterator, LevelSnapshot } from '../leveldb/level.ts'
import type { ViewHost } from '../open-reads.ts'
import type { TableScan } from '../leveldb/table-scan.ts'

const BATCH_RECORDS = 1000
const BATCH_BYTES = 256 * 1024

type Batch = readonly BackendRecord[]
type Entries = readonly (readonly [storedKey: Uint8Array, stored: Uint8Array])[]

export interface StoredRecords {
  /** A batch of bounded size, good until the next one is asked for; an empty one at the end. */
  next(): Promise<Batch>
  close(): Promise<void>
}

/** Of the stored keys in [start, end). */
export class IteratedRecords implements StoredRecords {
  readonly #snapshot: LevelSnapshot
  readonly #iterator: LevelIterator
  readonly #host: Pick<ViewHost, 'decode'>
  /** What the database gives next, asked for while the batch before it is used. */
  #ahead: Promise<Entries> | undefined

  constructor(db: LevelDatabase, start: Buffer, end: Buffer, host: Pick<ViewHost, 'decode'>) {
    this.#snapshot = db.snapshot()
    this.#iterator = db.iterator({
      gte: start,
      lt: end,
      snapshot: this.#snapshot,
      highWaterMarkBytes: BATCH_BYTES,
      fillCache: false,
    })
    this.#host = host
    this.#ahead = undefined
  }

  async next(): Promise<Batch> {
    const entries = await (this.#ahead ?? this.#iterator.nextv(BATCH_RECORDS))
    this.#ahead = entries.length === 0 ? undefined : this.#readAhead()
    return entries.map(([storedKey, stored]) => {
      return { key: storedKey.subarray(1), value: this.#host.decode(storedKey, stored) }
    })
  }

  async close(): Promise<void> {
    await this.#iterator.close()
    await this.#snapshot.close()
  }

  /** A failure is for the caller that takes the entries; after close() there is none. */
  #readAhead(): Promise<Entries> {
    const entries = this.#iterator.nextv(BATCH_RECORDS)
    entries.catch(() => undefined)
    return entries
  }
}

/** Of all tables, by a scan that is fixed. */
export class ScannedRecords implements StoredRecords {
  /** While it is there, LevelDB drops no entry that the scan may want. */
  readonly #snapshot: LevelSnapshot
  readonly #scan: TableScan
  readonly #batches: AsyncGenerator<Batch>

  constructor(db: LevelDatabase, scan: TableScan) {
    this.#snapshot = db.snapshot()
    this.#scan = scan
    this.#batches = scan.batches()
  }

  async next(): Promise<Batch> {
    const next = await this.#batches.next()
    return next.done === true ? [] : next.value
  }

  async close(): Promise<void> {
    await this.#scan.end()
    await this.#batches.return(undefined)
    await this.#snapshot.close()
  }
}
