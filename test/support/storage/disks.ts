/**
 * A member's in-memory disks for unit tests: the real stores, with writes that a test can delay and
 * a power loss that keeps any subset of the unsynced records. The simulator has a LevelDB model
 * that is closer to the real one (test/sim/world/level.ts).
 */

import { applyWrites, type Write } from '../../../src/storage/memory/memory-level.ts'
import { MemoryFiles, type FileChange } from '../../../src/storage/memory/memory-files.ts'
import type { RecoveredLog, StateStore } from '../../../src/storage/ports.ts'
import { decodeCheckpointCopy } from '../../../src/storage/state/checkpoint-record.ts'
import { openStores, type Stores } from '../../../src/storage/stores.ts'
import type { Files } from '../../../src/storage/files.ts'
import { recordingLogger } from '../../server/support/doubles.ts'

const LOG = 'log'
const STATE = 'state'
const CHECKPOINT = 'state/checkpoint'
const FIRST_COPY = '\u0001'

/** Calls `finish` when the disk has completed a write. */
export type DiskSchedule = (finish: () => void) => void

export interface PowerLoss {
  /** Picks the unsynced record writes that survive, by position. By default none does. */
  readonly keeps?: ((position: number) => boolean) | undefined
  /** The append in flight reached the disk, although it never resolved. */
  readonly keepInFlight?: boolean
  /** Unsynced log compactions are lost. */
  readonly loseCompaction?: boolean
}

type WriteChange = Extract<FileChange, { type: 'write' }>

export class Disks {
  /** Set this to make the staging of snapshots fail, as on a full disk. */
  stagingFailure: string | undefined
  /** See StorageOptions. */
  loadedLogBytes = Infinity
  readonly #files = new MemoryFiles()
  /** By database: the writes since it was last synced, and the writes that undo them. */
  readonly #unsynced = new Map<string, { write: Write; undo: Write }[]>()
  #appending: WriteChange | undefined
  #state: StateStore | undefined

  readonly #wrap: (files: Files) => Files

  constructor(wrap = (files: Files): Files => files) {
    this.#wrap = wrap
  }

  /** The last saved checkpoint. */
  get checkpoint(): Uint8Array | undefined {
    const copy = this.#records(CHECKPOINT).get(FIRST_COPY)
    return copy && decodeCheckpointCopy(copy)?.checkpoint
  }

  /** The number of record writes that a power loss could undo. */
  get unsyncedCount(): number {
    return this.#unsynced.get(STATE)?.length ?? 0
  }

  /**
   * Opens the stores. Those that were opened earlier lose no data, but can no longer write.
   * `log` delays appends. `state` delays the two steps of a checkpoint (the barrier and the first
   * copy), the saved index, and every step of staging and installing a snapshot. `records` delays
   * the state store's batches.
   */
  async open(
    log: DiskSchedule = queueMicrotask,
    state = log,
    records: DiskSchedule = queueMicrotask,
  ): Promise<Stores> {
    await this.#state?.flush()
    this.crash({ keeps: () => true })
    const { tree } = this.#files
    const files = this.#files.open((change, finish) => {
      const isAppend = change.type === 'write' && change.path.startsWith(`${LOG}/`)
      if (isAppend && tree === this.#files.tree) this.#appending = change
      const other = change.path === STATE ? records : queueMicrotask
      const schedule = isAppend ? log : isStateStep(change) ? state : other
      schedule(() => finish(tree === this.#files.tree ? this.#beforeChange(change) : undefined))
    })
    const stores = await mustOpen(this.#wrap(files), this.loadedLogBytes)
    this.#state = stores.state
    return stores
  }

  /** Cuts the power. Writes that the state store still buffers are lost too. */
  crash({ keeps = () => false, keepInFlight, loseCompaction }: PowerLoss = {}): void {
    this.#files.kill()
    const append = keepInFlight === true ? this.#appending : undefined
    if (append !== undefined) applyWrites(this.#records(append.path), append.writes)
    this.#rollBack(STATE, keeps)
    this.#rollBack(LOG, () => loseCompaction !== true)
    this.#appending = undefined
    this.#state = undefined
  }

  /** Deletes the log or the state, as an operator might. */
  lose(part: typeof LOG | typeof STATE): void {
    this.crash({ keeps: () => true })
    this.#files.tree.remove(part)
  }

  /** Returns the log that a start would recover now, without disturbing the open stores. */
  async readLog(): Promise<RecoveredLog> {
    const copy = new MemoryFiles()
    for (const [path, one] of this.#files.tree.below(LOG)) copy.tree.databases.set(path, one)
    copy.kill()
    return (await mustOpen(copy.open())).recoveredLog
  }

  /** Returns the stored records, after flushing the open state store. */
  async records(): Promise<ReadonlyMap<string, Buffer>> {
    await this.#state?.flush()
    return new Map(this.#records(STATE))
  }

  #records(path: string): Map<string, Buffer> {
    return this.#files.tree.databases.get(path)?.live ?? new Map()
  }

  /** Keeps track of unsynced writes. Returns an error if the change is to fail. */
  #beforeChange(change: FileChange): Error | undefined {
    const { type, path } = change
    if (this.stagingFailure !== undefined && type === 'write' && path.includes('.staging')) {
      return new Error(this.stagingFailure)
    }
    if (change === this.#appending) this.#appending = undefined
    if (type !== 'write' || change.isSync) {
      this.#unsynced.delete(path.replace(/\.old$/, ''))
      return undefined
    }
    const unsynced = this.#unsynced.get(path) ?? []
    this.#unsynced.set(path, unsynced)
    const put = new Set<string>()
    for (const write of change.writes) {
      const undo = { key: write.key, value: this.#records(path).get(write.key) }
      if (write.value !== undefined) put.add(write.key)
      // A barrier deletes an absent key, which changes nothing.
      if (put.has(write.key) || undo.value !== undefined) unsynced.push({ write, undo })
    }
    return undefined
  }

  #rollBack(path: string, keeps: (position: number) => boolean): void {
    const unsynced = this.#unsynced.get(path) ?? []
    this.#unsynced.delete(path)
    const kept = unsynced.filter((_, position) => keeps(position)).map(({ write }) => write)
    applyWrites(this.#records(path), [...unsynced.map(({ undo }) => undo).reverse(), ...kept])
  }
}

function isStateStep(change: FileChange): boolean {
  if (change.path === CHECKPOINT) return 'writes' in change && change.writes[0]?.key === FIRST_COPY
  return change.path === STATE ? change.type !== 'write' : change.path.startsWith(STATE)
}

async function mustOpen(files: Files, loadedLogBytes = Infinity): Promise<Stores> {
  const onFatal = (error: Error): never => {
    throw error
  }
  const options = { onFatal, logger: recordingLogger(), files, loadedLogBytes }
  const opened = await openStores({ log: LOG, state: STATE }, options)
  if (!opened.ok) throw new Error(opened.message)
  return opened.storage
}
