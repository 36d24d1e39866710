/**
 * Reads of a state database that take many turns: scans, all records at a start, and exports. Each ends
 * with the database that it began on, at the latest.
 */

import { reasonOf } from '../../base/reason.ts'
import type { BackendRecord } from '../../base/ports.ts'
import { type OpenRead, OpenReads, type ReadKind, type ViewHost } from '../open-reads.ts'
import type { Exported } from '../ports.ts'
import { storedBound } from '../record-codec.ts'
import type { RecordFlusher } from './record-flusher.ts'
import { LevelRecordView } from './record-view.ts'
import { RECORDS, type StateDatabase } from './state-database.ts'
import type { StateDirectory } from './state-directory.ts'
import { IteratedRecords, ScannedRecords, type StoredRecords } from './stored-records.ts'
import type { TableScan } from '../leveldb/table-scan.ts'
import { ViewEndedError } from '../transfer-errors.ts'
import type { PendingWrite } from './write-buffer.ts'

/** The state that is read. */
export interface ReadSource extends Omit<ViewHost, 'onEnded'> {
  readonly directory: StateDirectory
  readonly database: StateDatabase
  /** Has what was written and is not in the database yet. */
  readonly flusher: RecordFlusher
  /** What to throw when a table is damaged. */
  readonly onDamage: (damage: string) => Promise<Error>
}

export class StateReads {
  readonly #source: ReadSource
  readonly #open: OpenReads<OpenRead>
  readonly #host: ViewHost
  #isOver: boolean
  #endAudit: (() => void) | undefined

  constructor(source: ReadSource) {
    this.#source = source
    this.#open = new OpenReads()
    this.#host = {
      decode: (storedKey, stored) => source.decode(storedKey, stored),
      onReadError: (error) => source.onReadError(error),
      onEnded: (ended) => this.#open.delete(ended),
    }
    this.#isOver = false
    this.#endAudit = undefined
  }

  get isEmpty(): boolean {
    return this.#open.isEmpty
  }

  has(kind: ReadKind): boolean {
    return this.#open.has(kind)
  }

  /** Resolves when there are none, in that very turn, or after `withinMs`. */
  ended(withinMs: number): Promise<void> {
    return this.#open.ended(withinMs)
  }

  async *scan(start: Uint8Array, end: Uint8Array): AsyncGenerator<readonly BackendRecord[]> {
    yield* await this.#open.begin(
      () => this.#flush(),
      () => this.#iterate(storedBound(start), storedBound(end)),
    )
  }

  async *readAll(start?: Uint8Array): AsyncGenerator<readonly BackendRecord[]> {
    const { directory, flusher } = this.#source
    await this.#flush()
    const first = start === undefined ? RECORDS.start : storedBound(start)
    await this.#checkTables(first)
    const { scanTables } = directory.files
    // What was written since it was opened may not be in a table yet.
    if (scanTables === undefined || flusher.hasWritten) {
      yield* this.#iterate(first, RECORDS.end)
      return
    }
    const scan = scanTables(directory.live, this.#host, first)
    this.#open.add(scan, 'scan')
    yield* scan.batches()
  }

  /**
   * While writes come without a pause, the buffer is never empty; but nothing is deleted any more, so
   * that no deletion comes behind the view.
   */
  async exportRecords<T>(atOnce: () => T): Promise<Exported<T>> {
    const { database, flusher } = this.#source
    let scan: TableScan | undefined
    return this.#open.begin(
      async () => {
        await this.#flush()
        scan = await this.#fixedScan()
        this.#checkWanted()
      },
      () => {
        // It may write what belongs to it.
        const taken = atOnce()
        const stored =
          scan === undefined
            ? new IteratedRecords(database.records, RECORDS.start, RECORDS.end, this.#host)
            : new ScannedRecords(database.records, scan)
        return { records: this.#view('export', stored, flusher.pending()), taken }
      },
    )
  }

  /** No further one begins, nor do those that are about to. */
  refuse(): void {
    this.#isOver = true
    this.#endAudit?.()
  }

  async end(): Promise<void> {
    await Promise.all(this.#open.all.map((read) => read.end()))
  }

  #checkWanted(): void {
    if (this.#isOver) throw new ViewEndedError()
  }

  async #flush(): Promise<void> {
    this.#checkWanted()
    await this.#source.flusher.flush()
    this.#checkWanted()
  }

  /** Of a database that was opened unchecked: those that are to be read now; the others later. */
  async #checkTables(first: Buffer): Promise<void> {
    const { directory, database, onDamage } = this.#source
    const { files, live } = directory
    if (database.isChecked || this.#endAudit !== undefined) return
    const damage = await files.findDamage(live, first)
    if (damage !== undefined) throw await onDamage(damage)
    this.#endAudit = files.audit?.start(live, (found) => void onDamage(found))
  }

  /** Of what is stored now; undefined where there are no tables to be read. */
  async #fixedScan(): Promise<TableScan | undefined> {
    const { directory, flusher } = this.#source
    // It is a part of a view, which tells what becomes of it.
    const host = { ...this.#host, onReadError: asError, onEnded: () => undefined }
    const scan = directory.files.scanTables?.(directory.live, host)
    if (scan === undefined) return undefined
    await flusher.idle()
    this.#checkWanted()
    await flusher.barrier(() => scan.fix())
    return scan
  }

  #iterate(start: Buffer, end: Buffer): LevelRecordView {
    const { records } = this.#source.database
    return this.#view('scan', new IteratedRecords(records, start, end, this.#host), [])
  }

  #view(kind: ReadKind, stored: StoredRecords, pending: readonly PendingWrite[]): LevelRecordView {
    const view = new LevelRecordView(stored, pending, this.#host)
    this.#open.add(view, kind)
    return view
  }
}

function asError(error: unknown): Error {
  return error instanceof Error ? error : new Error(reasonOf(error))
}
