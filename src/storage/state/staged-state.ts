/**
 * A snapshot that is being staged in `state.staging` while the live state stays in use. It is a
 * database of the same format and needs about as much disk space.
 *
 *     open ──write…──► open ──finish──► ready ──install──► installed
 *       └────────────── abort, a failure ┴──► ended
 *
 * A failure here does not stop the process: these writes were never acknowledged, none is retried,
 * and the failed handle is not used again. On a full disk, removing the staged data even lets the
 * live state continue.
 */

import { assert } from '../../base/assert.ts'
import { keyFromBytes } from '../../base/key.ts'
import type { BackendRecord } from '../../base/ports.ts'
import { reasonOf } from '../../base/reason.ts'
import { encodeCheckpointCopy } from './checkpoint-record.ts'
import type { StagedState, StorageOptions } from '../ports.ts'
import { RecordCodec, storedBound } from '../record-codec.ts'
import { COPY_POSITIONS, findStateDamage, openStateDatabase } from './state-database.ts'
import type { StateDatabase } from './state-database.ts'
import type { StateDirectory } from './state-directory.ts'
import { StagingError } from '../transfer-errors.ts'

/** The first checkpoint of a database. */
const FIRST_SEQUENCE = 1
/** Encoding one batch takes about 0.3 ms on the main thread. */
const BATCH_BYTES = 128 * 1024

export class LevelStagedState implements StagedState {
  readonly #directory: StateDirectory
  readonly #options: Pick<StorageOptions, 'logger' | 'memory'>
  readonly #codec: RecordCodec
  #database: StateDatabase | undefined
  /** The stored key of the last record written. */
  #newestKey: Buffer | undefined
  #state: 'open' | 'ready' | 'installed' | 'ended'
  #isFinishing: boolean
  /** Steps run one after the other. */
  #work: Promise<void>
  #aborting: Promise<void> | undefined

  constructor(directory: StateDirectory, options: Pick<StorageOptions, 'logger' | 'memory'>) {
    this.#directory = directory
    this.#options = options
    this.#codec = new RecordCodec()
    this.#database = undefined
    this.#newestKey = undefined
    this.#state = 'open'
    this.#isFinishing = false
    this.#work = Promise.resolve()
    this.#aborting = undefined
  }

  /** Whether it is not yet ready, installed or aborted. */
  get isOpen(): boolean {
    return this.#state === 'open'
  }

  /** Removes the remains of earlier attempts and creates an empty database. Call it first. */
  begin(): Promise<void> {
    return this.#step(async () => {
      await this.#directory.removeStaged()
      await this.#directory.removeOld()
      const { files, staging } = this.#directory
      const opened = await openStateDatabase(files, staging, this.#options)
      if (!opened.ok) throw new Error(opened.message)
      this.#database = opened.database
    })
  }

  async write(records: readonly BackendRecord[]): Promise<void> {
    assert(!this.#isFinishing, 'a finished staged state takes no more records')
    await this.#step(() => this.#writeAll(records))
  }

  async finish(checkpoint: Uint8Array): Promise<void> {
    assert(!this.#isFinishing, 'a staged state is finished once')
    this.#isFinishing = true
    await this.#step(async () => {
      const database = this.#opened()
      const bytes = encodeCheckpointCopy({ sequence: FIRST_SEQUENCE, checkpoint })
      await database.barrier(this.#newestKey)
      for (const position of COPY_POSITIONS) await database.writeCopy(position, bytes)
      await database.settleCopies()
      this.#database = undefined
      await database.close()
      // Check now, while the state can still be discarded. Damage found during installation is
      // fatal.
      const damage = await findStateDamage(this.#directory.files, this.#directory.staging)
      if (damage !== undefined) throw new Error(damage)
      await this.#directory.publish()
      if (this.#state === 'open') this.#state = 'ready'
    })
  }

  abort(): Promise<void> {
    if (this.#state === 'installed') return Promise.resolve()
    this.#state = 'ended'
    this.#aborting ??= this.#work.then(() => this.#remove())
    return this.#aborting
  }

  /** From here on, the state either becomes live or the process exits. */
  markInstalled(): void {
    assert(this.#state === 'ready', 'only a finished staged state is installed')
    this.#state = 'installed'
  }

  async #writeAll(records: readonly BackendRecord[]): Promise<void> {
    const { records: db } = this.#opened()
    let at = 0
    while (at < records.length && this.#state === 'open') {
      const batch = db.batch()
      let bytes = 0
      for (const { key, value } of records.slice(at)) {
        const record = this.#codec.encode(keyFromBytes(key), value)
        batch.put(record.key, record.value)
        bytes += key.length + value.length
        at++
        if (bytes >= BATCH_BYTES) break
      }
      const last = records[at - 1]
      if (last !== undefined) this.#newestKey = storedBound(last.key)
      await batch.write()
    }
  }

  /** Queues a step. After the first error, every later step rejects too. */
  #step(run: () => Promise<void>): Promise<void> {
    const step = this.#work.then(async () => {
      this.#checkNotAborted()
      try {
        await run()
      } catch (error) {
        this.#state = 'ended'
        throw new StagingError(this.#message(reasonOf(error)), { cause: error })
      }
      this.#checkNotAborted()
    })
    this.#work = step.catch(() => undefined)
    return step
  }

  #opened(): StateDatabase {
    assert(this.#database !== undefined, 'the staging database is open')
    return this.#database
  }

  #checkNotAborted(): void {
    if (this.#state === 'ended') throw new StagingError(this.#message('it was aborted'))
  }

  #message(reason: string): string {
    return `staging a snapshot in ${this.#directory.staging} failed: ${reason}`
  }

  async #remove(): Promise<void> {
    try {
      await this.#database?.close()
      this.#database = undefined
      await this.#directory.removeStaged()
    } catch (error) {
      // The next staging, or the next start, tries again.
      const reason = reasonOf(error)
      this.#options.logger.warn('cannot remove an aborted snapshot', { error: reason })
    }
  }
}
