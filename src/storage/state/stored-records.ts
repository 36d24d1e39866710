/**
 * Reads a database's stored records in key order, at one point in time. LevelDB's iterator handles
 * any range at any time; reading the tables directly is much faster.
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
  /** Returns a batch of bounded size, valid until the next call. The batch is empty at the end. */
  next(): Promise<Batch>
  close(): Promise<void>
}

/** Reads the stored keys in [start, end) with LevelDB's iterator. */
export class IteratedRecords implements StoredRecords {
  readonly #snapshot: LevelSnapshot
  readonly #iterator: LevelIterator
  readonly #host: Pick<ViewHost, 'decode'>
  /** The next batch, prefetched while the current one is in use. */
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

  /** An error surfaces when the entries are awaited, which never happens after close(). */
  #readAhead(): Promise<Entries> {
    const entries = this.#iterator.nextv(BATCH_RECORDS)
    entries.catch(() => undefined)
    return entries
  }
}

/** Reads all tables with a scan that `fix` has pinned. */
export class ScannedRecords implements StoredRecords {
  /** While this is open, LevelDB drops no entry that the scan may need. */
  readonly #snapshot: LevelSnapshot
  readonly #scan: TableScan
  readonly #batches: AsyncGenerator<Batch>
  /** Resolves with true once the snapshot is closed, or with false if the scan keeps needing it. */
  readonly detached: Promise<boolean>

  constructor(db: LevelDatabase, scan: TableScan) {
    this.#snapshot = db.snapshot()
    this.#scan = scan
    this.#batches = scan.batches()
    this.detached = this.#detach()
  }

  async next(): Promise<Batch> {
    await this.detached
    const next = await this.#batches.next()
    return next.done === true ? [] : next.value
  }

  async close(): Promise<void> {
    await this.detached
    await this.#scan.end()
    await this.#batches.return(undefined)
    await this.#snapshot.close()
  }

  async #detach(): Promise<boolean> {
    const isDetached = await this.#scan.detach()
    if (isDetached) await this.#snapshot.close()
    return isDetached
  }
}
