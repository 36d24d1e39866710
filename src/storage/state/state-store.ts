/**
 * The state store on LevelDB. Records are written unsynced (record-flusher.ts), and a checkpoint
 * makes all of them durable.
 *
 * The checkpoint needs a barrier because LevelDB closes an old log file without fsync, so unsynced
 * writes can reach the disk out of order. compactRange switches to a new log file, then waits until
 * the old memtable is a synced table in the synced manifest. On an empty key range it does nothing
 * else.
 *
 * Invariant: a checkpoint that open() returns has every record written before it was saved.
 */

import { join } from 'node:path'

import type { BackendRecord } from '../../base/ports.ts'
import { assert } from '../../base/assert.ts'
import { keyFromBytes } from '../../base/key.ts'
import { reasonOf } from '../../base/reason.ts'
import { SharedRun } from '../../base/shared-run.ts'
import { keyOf } from '../../mvcc/kv.ts'
import { fromPieces, toPieces } from './checked-blocks.ts'
import { encodeCheckpointCopy } from './checkpoint-record.ts'
import { hashOfKey } from './dead-records.ts'
import type { DiskWatch } from '../disk-watch.ts'
import { FailStop } from '../fail-stop.ts'
import { REAL_FILES } from '../files.ts'
import { type DiskSpace, UNLIMITED_SPACE } from '../free-space.ts'
import type {
  Exported,
  ReclaimScope,
  StagedState,
  StampFiles,
  StateStore,
  StorageOptions,
} from '../ports.ts'
import { decodeRecord, RecordCodec, storedBound } from '../record-codec.ts'
import { partThatFits } from './reclaim-choice.ts'
import { Reclaimer } from './reclaimer.ts'
import { RecordFlusher } from './record-flusher.ts'
import { LevelStagedState } from './staged-state.ts'
import { stampFilesIn } from './stamp-files.ts'
import { COPY_POSITIONS, INDEX_FILE, openStateDatabase, RECORDS } from './state-database.ts'
import type { OpenedStateDatabase, StateDatabase } from './state-database.ts'
import { StateDirectory } from './state-directory.ts'
import { StateReads } from './state-reads.ts'
import { type SavedRevisionRange, RevisionRanges } from './revision-ranges.ts'
import { corrupt, explainFailure, type StorageFailure, unwritable } from '../failure.ts'

export type OpenedStateStore =
  | {
      readonly ok: true
      readonly store: StateStore
      /** The last completely saved checkpoint, if any. */
      readonly checkpoint: Uint8Array | undefined
    }
  | StorageFailure

/**
 * Opens the store at `path`, or creates it if the directory is absent or empty. One damaged
 * checkpoint copy is repaired from the other; if both are damaged it fails. An interrupted
 * installation is finished, and one that had not started is discarded. Open the Raft log first: its
 * lock protects both.
 */
export async function openStateStore(
  path: string,
  options: StorageOptions,
): Promise<OpenedStateStore> {
  const directory = new StateDirectory(options.files ?? REAL_FILES, path)
  const opened = await openRecovered(directory, options)
  if (!opened.ok) return opened
  const { database, saved } = opened
  try {
    await directory.removeStaged()
    await directory.removeOld()
  } catch (error) {
    await database.close()
    return unwritable(path, error)
  }
  const store = new LevelStateStore(directory, opened, options)
  return { ok: true, store, checkpoint: saved?.checkpoint }
}

async function openRecovered(
  directory: StateDirectory,
  options: StorageOptions,
): Promise<OpenedStateDatabase> {
  const { live } = directory
  try {
    if (!(await directory.recover())) {
      return corrupt(live, 'the state is missing, and only parts of a snapshot are left')
    }
  } catch (error) {
    return unwritable(live, error)
  }
  return openStateDatabase(directory.files, live, options)
}

export class LevelStateStore implements StateStore {
  readonly stamps: StampFiles
  readonly #directory: StateDirectory
  readonly #options: StorageOptions
  readonly #failStop: FailStop
  readonly #codec: RecordCodec
  readonly #disk: DiskWatch | undefined
  readonly #measuring = new SharedRun(() => this.#database.diskBytes())
  #database: StateDatabase
  #flusher: RecordFlusher
  #reads: StateReads
  #checkpointSequence: number
  #checkpointBytes: number
  #ranges: RevisionRanges
  #reclaimer: Reclaimer
  #discardCount = 0
  /** That count when the saved index was begun. Undefined if the file is absent or was not loaded. */
  #indexDiscardCount: number | undefined
  #savingIndex: Promise<unknown> | undefined
  #isSaving: boolean
  #defragmenting: Promise<void>
  #staged: LevelStagedState | undefined
  #installing: Promise<void> | undefined
  #removing: Promise<void>
  #isClosed: boolean
  #onWritten: (seconds: number) => void

  constructor(
    directory: StateDirectory,
    { database, saved }: Extract<OpenedStateDatabase, { ok: true }>,
    options: StorageOptions,
  ) {
    this.stamps = stampFilesIn(directory)
    this.#directory = directory
    this.#options = options
    this.#failStop = new FailStop(options.onFatal)
    this.#codec = new RecordCodec()
    this.#disk = directory.files.watchDisk?.()
    this.#database = database
    this.#flusher = this.#newFlusher()
    this.#reads = this.#newReads()
    this.#checkpointSequence = saved?.sequence ?? 0
    this.#checkpointBytes = saved?.checkpoint.length ?? 0
    this.#ranges = new RevisionRanges(this.#directory.files.revisionRangeBytes)
    this.#reclaimer = this.#newReclaimer()
    this.#isSaving = false
    this.#defragmenting = Promise.resolve()
    this.#staged = undefined
    this.#installing = undefined
    this.#removing = Promise.resolve()
    this.#isClosed = false
    this.#onWritten = () => undefined
  }

  get bytesInUse(): number {
    return this.#ranges.liveBytes
  }

  get checkpointBytes(): number {
    return this.#checkpointBytes
  }

  get recordsInUse(): number {
    return this.#ranges.liveRecords
  }

  get pendingBytes(): number {
    return this.#flusher.bytes
  }

  get hasOpenReads(): boolean {
    return !this.#reads.isEmpty
  }

  get hasOutdatedReads(): boolean {
    return this.#reads.hasOutdated
  }

  get deadBytes(): number {
    return this.#ranges.deadBytes
  }

  count(records: readonly BackendRecord[]): void {
    this.#ranges.addAll(records)
  }

  saveRevisionRanges(): readonly SavedRevisionRange[] {
    return this.#ranges.save()
  }

  loadRevisionRanges(saved: readonly SavedRevisionRange[]): void {
    this.#ranges = new RevisionRanges(this.#directory.files.revisionRangeBytes, saved)
    this.#indexDiscardCount = saved.length > 0 ? this.#discardCount : undefined
  }

  get(key: Uint8Array): Uint8Array | undefined {
    this.#checkLive()
    const name = keyFromBytes(key)
    const pending = this.#flusher.find(name)
    if (pending !== undefined) return pending.value
    const storedKey = this.#codec.key(name)
    const stored = this.#read(storedKey)
    return stored === undefined ? undefined : this.#decode(storedKey, stored)
  }

  get isDiskSlow(): boolean {
    return this.#disk?.isSlow === true
  }

  async prefetch(keys: readonly Uint8Array[]): Promise<number> {
    this.#checkLive()
    const bytes = await this.#database.prefetch(keys.map(storedBound))
    this.#disk?.onPrefetched()
    return bytes
  }

  put(key: Uint8Array, value: Uint8Array): void {
    this.#checkLive()
    const name = keyFromBytes(key)
    const replaced = this.#flusher.find(name)?.value
    if (replaced !== undefined) this.#ranges.remove(name, key.length + replaced.length)
    this.#ranges.add(name, key.length + value.length)
    this.#flusher.add(name, value)
  }

  delete(key: Uint8Array): void {
    const value = this.get(key)
    if (value === undefined) return
    const name = keyFromBytes(key)
    this.#ranges.remove(name, key.length + value.length)
    this.#flusher.add(name, undefined)
  }

  discard(key: Uint8Array): void {
    const value = this.get(key)
    if (value === undefined) return
    this.#ranges.discard(keyFromBytes(key), key.length + value.length, hashOfKey(keyOf(value)))
    this.#discardCount++
  }

  canReclaim(scope: ReclaimScope): boolean {
    return this.#reclaimer.choose(this.#ranges, scope) !== undefined
  }

  async reclaim(scope: ReclaimScope, isCancelled: () => boolean): Promise<boolean> {
    this.#checkLive()
    const { freeBytes } = await this.#diskSpace()
    const chosen = this.#reclaimer.choose(this.#ranges, scope)
    if (chosen === undefined) return true
    const run = partThatFits(this.#ranges, chosen, freeBytes)
    if (run.length === 0) return false
    await this.#database.use(() => this.#reclaimer.reclaim(this.#ranges, run, isCancelled))
    return true
  }

  async isDiskNearlyFull(): Promise<boolean> {
    const { freeBytes, keptBytes } = await this.#diskSpace()
    return freeBytes < keptBytes
  }

  scan(start: Uint8Array, end: Uint8Array): AsyncGenerator<readonly BackendRecord[]> {
    this.#checkLive()
    return this.#reads.scan(start, end)
  }

  readAll(start?: Uint8Array): AsyncGenerator<readonly BackendRecord[]> {
    this.#checkLive()
    return this.#reads.readAll(start)
  }

  async exportRecords<T>(capture: () => T): Promise<Exported<T>> {
    this.#checkLive()
    return this.#reads.exportRecords(capture)
  }

  flush(): Promise<void> {
    return this.#flusher.flush()
  }

  flushBatch(): Promise<void> {
    return this.#flusher.flushBatch()
  }

  async saveCheckpoint(checkpoint: Uint8Array): Promise<void> {
    this.#checkLive()
    assert(!this.#isSaving, 'one checkpoint is saved at a time')
    this.#isSaving = true
    await this.flush()
    const sequence = this.#checkpointSequence + 1
    const bytes = encodeCheckpointCopy({ sequence, checkpoint })
    try {
      await this.#flusher.barrier()
      for (const position of COPY_POSITIONS) {
        if (this.#failStop.failed) return await this.#failStop.never()
        await this.#database.writeCopy(position, bytes)
      }
      await this.#database.settleCopies()
      await this.#database.trimInfoLogs()
      if (await this.#database.needsRenewal())
        await this.#reads.ifUnused(() => this.#flusher.barrier(() => this.#database.renew()))
    } catch (error) {
      this.#fail('saving a checkpoint to', error)
    }
    if (this.#failStop.failed) await this.#failStop.never()
    this.#checkpointSequence = sequence
    this.#checkpointBytes = checkpoint.length
    this.#isSaving = false
  }

  async stage(): Promise<StagedState> {
    const { failed } = this.#failStop
    if (failed) return this.#failStop.never()
    const before = this.#staged
    assert(before?.isOpen !== true, 'one state is staged at a time')
    const staged = new LevelStagedState(this.#directory, this.#options)
    this.#staged = staged
    await before?.abort()
    await this.#installing
    await this.#removing
    await staged.begin()
    return staged
  }

  async install(staged: StagedState): Promise<void> {
    this.#checkLive()
    const ready = this.#staged
    assert(ready !== undefined && ready === staged, 'a staged state of this store is installed')
    assert(!this.#isSaving, 'no checkpoint is saved while a state is installed')
    assert(!this.#reads.has('scan'), 'no scan is under way when a state is installed')
    ready.markInstalled()
    this.#reads.refuse()
    this.#flusher.end()
    this.#installing = this.#install().catch((error: unknown) => {
      this.#fail('installing a state in', error)
      return this.#failStop.never()
    })
    await this.#installing
  }

  saveIndex(blocks: AsyncIterable<Uint8Array>): Promise<void> {
    this.#checkLive()
    const discardCount = this.#discardCount
    const saving = this.#directory.files
      .writeAtomically(this.#indexPath, toPieces(blocks))
      .then(() => void (this.#indexDiscardCount = discardCount))
    this.#savingIndex = saving.catch(() => undefined)
    return saving
  }

  readIndex(): AsyncIterable<Uint8Array> {
    this.#checkLive()
    return fromPieces(this.#directory.files.readPieces(this.#indexPath))
  }

  observeWrites(onWritten: (seconds: number) => void): void {
    this.#onWritten = onWritten
  }

  diskBytes(): Promise<number> {
    return this.#measuring.run()
  }

  async defragment(start?: Uint8Array): Promise<void> {
    await this.#installing
    await this.flush()
    const defragmenting = this.#database.rewriteRecords(
      start === undefined ? RECORDS.start : storedBound(start),
    )
    this.#defragmenting = defragmenting.catch(() => undefined)
    await defragmenting
  }

  async removeOutdatedFiles(): Promise<void> {
    const { files, live } = this.#directory
    const damage = await files.audit?.checkReplaced(live)
    if (damage !== undefined) throw await this.#onDamage(damage)
    const isIndexOutdated = (): boolean => this.#indexDiscardCount !== this.#discardCount
    if (isIndexOutdated()) await this.#savingIndex
    if (isIndexOutdated()) await files.remove(this.#indexPath)
    await this.#removing
  }

  async close(): Promise<void> {
    this.#isClosed = true
    this.#reads.refuse()
    if (!this.#failStop.failed) {
      await this.#installing
      await this.flush()
      await this.#flusher.idle()
    }
    this.#flusher.end()
    await this.#reads.end()
    await this.#staged?.abort()
    await this.#removing
    await this.#database.close()
  }

  /** Drops the old state's buffered writes, since the new state supersedes them. */
  async #install(): Promise<void> {
    await this.#flusher.idle()
    await this.#defragmenting
    await this.#reads.end()
    await this.#removing
    await this.#database.close()
    await this.#directory.switch()
    const { files, live } = this.#directory
    const opened = await openStateDatabase(files, live, { ...this.#options, hasNewTables: false })
    if (!opened.ok) throw new Error(opened.message)
    if (opened.saved === undefined) throw new Error('the installed state has no checkpoint')
    this.#database = opened.database
    this.#flusher = this.#newFlusher()
    this.#reads = this.#newReads()
    this.#checkpointSequence = opened.saved.sequence
    this.#checkpointBytes = opened.saved.checkpoint.length
    this.#ranges = new RevisionRanges(this.#directory.files.revisionRangeBytes)
    this.#reclaimer = this.#newReclaimer()
    this.#installing = undefined
    this.#removing = this.#removeOld()
  }

  async #removeOld(): Promise<void> {
    try {
      await this.#directory.removeOld()
    } catch (error) {
      // The next stage(), or the next start, tries again.
      this.#options.logger.warn('cannot remove the replaced state', { error: reasonOf(error) })
    }
  }

  /** A file system that cannot report its space must not keep dead records forever. */
  async #diskSpace(): Promise<DiskSpace> {
    const { files, live } = this.#directory
    return (await files.diskSpace?.(live).catch(() => undefined)) ?? UNLIMITED_SPACE
  }

  #checkLive(): void {
    assert(!this.#isClosed, 'a closed state store is left alone')
    assert(this.#installing === undefined, 'a state store that is being replaced is left alone')
  }

  get #indexPath(): string {
    return join(this.#directory.live, INDEX_FILE)
  }

  /** Call this for each newly opened database. */
  #newReads(): StateReads {
    return new StateReads({
      directory: this.#directory,
      database: this.#database,
      flusher: this.#flusher,
      rangesFrom: (start) => this.#ranges.save(start),
      diskSpace: () => this.#diskSpace(),
      decode: (storedKey, stored) => this.#decode(storedKey, stored),
      onReadError: (error) => this.#fail('reading', error),
      onDamage: (damage) => this.#onDamage(damage),
    })
  }

  /** Removes the saved index, so that the next start checks all tables first and refuses to run. */
  async #onDamage(damage: string): Promise<Error> {
    const { files, live } = this.#directory
    await files.remove(this.#indexPath).catch(() => undefined)
    return this.#failStop.fail(corrupt(live, damage).message)
  }

  #newReclaimer(): Reclaimer {
    return new Reclaimer({
      database: this.#database,
      flusher: this.#flusher,
      reads: this.#reads,
      codec: this.#codec,
      sizeOf: (key) => key.length + (this.get(key)?.length ?? 0),
    })
  }

  #newFlusher(): RecordFlusher {
    return new RecordFlusher(this.#database, this.#codec, {
      failStop: this.#failStop,
      onError: (error) => void this.#fail('writing to', error),
      onWritten: (seconds) => this.#onWritten(seconds),
    })
  }

  #read(storedKey: Buffer): Uint8Array | undefined {
    try {
      const startMs = performance.now()
      const stored = this.#database.records.getSync(storedKey)
      this.#disk?.onRead(performance.now() - startMs)
      return stored
    } catch (error) {
      throw this.#fail('reading', error)
    }
  }

  #decode(storedKey: Uint8Array, stored: Uint8Array): Uint8Array {
    const value = decodeRecord(storedKey, stored)
    if (value !== undefined) return value
    const name = Buffer.from(storedKey.subarray(1)).toString('hex')
    const damage = `the checksum of record ${name} does not match`
    throw this.#failStop.fail(corrupt(this.#directory.live, damage).message)
  }

  #fail(doing: string, error: unknown): Error {
    const message = explainFailure(`${doing} the state store`, this.#directory.live, error)
    return this.#failStop.fail(message, error)
  }
}
