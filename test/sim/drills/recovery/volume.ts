/** A member's data directory in memory, and the restore that fills one. */

import { assert } from '../../../../src/base/assert.ts'
import type { BackendRecord, Logger } from '../../../../src/base/ports.ts'
import { isRevisionMark, isTombstoneRecord, keyOf } from '../../../../src/mvcc/kv.ts'
import { decodeRevision } from '../../../../src/mvcc/revision.ts'
import { encodeCheckpoint, type Checkpoint } from '../../../../src/server/apply/checkpoint.ts'
import {
  newCheckpoint,
  restoreHistory,
  type ReadHistory,
} from '../../../../src/server/etcd-files/etcd-restore.ts'
import { MemoryFiles } from '../../../../src/storage/memory/memory-files.ts'
import { openStores, type Stores } from '../../../../src/storage/stores.ts'
import type { Generation, Keys } from './generation.ts'
import type { DrillProcess } from './process.ts'

const WRITE_MS = 0.5

/** The contents of a data directory that a restore has made. */
export interface RestoredData {
  readonly records: readonly BackendRecord[]
  readonly checkpoint: Checkpoint
  readonly keys: Keys
  /** The revision before the bump. */
  readonly sourceRevision: number
}

export class Volume {
  /** Undefined until the volume holds a member. */
  generation: Generation | undefined
  readonly #files = new MemoryFiles()

  async open(process: DrillProcess, logger: Logger): Promise<Stores> {
    const files = this.#files.open((_change, finish) => {
      void process.sleep(WRITE_MS).then(() => finish())
    })
    const onFatal = (error: Error): never => {
      throw error
    }
    const opened = await openStores({ log: 'log', state: 'state' }, { onFatal, logger, files })
    if (!opened.ok) throw new Error(opened.message)
    return opened.storage
  }

  /** Cuts off the process that has it open. */
  release(): void {
    this.#files.kill()
  }

  async fill(data: RestoredData, process: DrillProcess, logger: Logger): Promise<void> {
    const { log, state } = await this.open(process, logger)
    for (const { key, value } of data.records) state.put(key, value)
    await state.saveCheckpoint(encodeCheckpoint(data.checkpoint))
    await log.close()
    await state.close()
  }

  copy(generation: Generation): Volume {
    const copy = new Volume()
    const { databases, files } = this.#files.tree
    for (const [path, database] of databases) copy.#files.tree.databases.set(path, database)
    for (const [path, content] of files) copy.#files.tree.files.set(path, content)
    // This gives it records of its own.
    copy.release()
    copy.generation = generation
    return copy
  }
}

/** Returns a `restoreHistory` that passes the data to `use`, and writes no directory. */
export function buildInMemory(use: (data: RestoredData) => Promise<void>): typeof restoreHistory {
  return async (read, options, logger) => {
    const records: BackendRecord[] = []
    let checkpoint: Checkpoint | undefined
    const readAndKeep: ReadHistory = async (add, history) => {
      const state = await read((batch, compactedRevision) => {
        for (const { key, value } of batch) {
          records.push({ key: Buffer.from(key), value: Buffer.from(value) })
        }
        return add(batch, compactedRevision)
      }, history)
      checkpoint = newCheckpoint(state, options.identityOf(state), history)
      return state
    }
    const restored = await restoreHistory(readAndKeep, { ...options, isDryRun: true }, logger)
    if (!restored.ok) return restored
    assert(checkpoint !== undefined, 'a restore reads its history')
    // The last record is the mark of the bump.
    const last = records.at(-2)
    const sourceRevision = last === undefined ? 1 : decodeRevision(last.key).revision.main
    await use({ records, checkpoint, keys: keysIn(records), sourceRevision })
    return restored
  }
}

function keysIn(records: readonly BackendRecord[]): Keys {
  const keys = new Map<string, Uint8Array>()
  for (const { value } of records) {
    if (isRevisionMark(value)) continue
    if (isTombstoneRecord(value)) keys.delete(keyOf(value))
    else keys.set(keyOf(value), value)
  }
  return keys
}
