/** An MVCC store on a state store, with the compactor's steps under a test's control. */

import { keyFromBytes, keyFromText } from '../../../src/base/key.ts'
import { Store } from '../../../src/mvcc/store.ts'
import { RecountingBackend } from '../../../src/server/snapshot/recounting-backend.ts'
import type { Files } from '../../../src/storage/files.ts'
import type { ReclaimScope, RecordView, StateStore } from '../../../src/storage/ports.ts'
import { DeadRecords } from '../../../src/storage/state/dead-records.ts'
import { bytes, mustOpenState } from '../../support/storage/storage.ts'

export class CompactedStore {
  state: StateStore
  store: Store
  readonly #open: () => Promise<StateStore>

  private constructor(state: StateStore, open: () => Promise<StateStore>) {
    this.state = state
    this.store = new Store(state)
    this.#open = open
  }

  static async open(directory: string, files: Files): Promise<CompactedStore> {
    const open = async (): Promise<StateStore> => (await mustOpenState(directory, files)).store
    return new CompactedStore(await open(), open)
  }

  get deadRecords(): number {
    const revisionRanges = this.state.saveRevisionRanges()
    return revisionRanges.reduce((sum, { dead }) => sum + new DeadRecords(dead).count, 0)
  }

  put(key: string, length = 500, fill = '.'): void {
    const write = this.store.beginWrite()
    write.put(keyFromText(key), Buffer.alloc(length, fill), 0n)
    write.end()
  }

  delete(key: string): void {
    const write = this.store.beginWrite()
    write.deleteRange({ type: 'half-open', start: keyFromText(key), end: keyFromText(`${key}\0`) })
    write.end()
  }

  checkpoint(): Promise<void> {
    return this.state.saveCheckpoint(bytes('checkpoint'))
  }

  /** Compacts to the current revision, and finishes the index compaction. */
  async compact(): Promise<void> {
    this.store.markCompacted(this.store.currentRevision)
    await this.checkpoint()
    const compaction = this.store.compaction()
    while (compaction?.step(100) === 'progress');
  }

  async reclaim(scope: ReclaimScope): Promise<void> {
    while (this.state.canReclaim(scope)) await this.state.reclaim(scope, () => false)
  }

  /** Starts again without a saved index. */
  async restart(): Promise<void> {
    const { currentRevision: revision, compactedRevision, finishedCompactRevision } = this.store
    await this.state.close()
    this.state = await this.#open()
    const marks = { revision, compactedRevision, finishedCompactRevision }
    this.store = await Store.restore(new RecountingBackend(this.state), marks)
  }

  async exported(): Promise<string[]> {
    return keysOf((await this.state.exportRecords(() => undefined)).records)
  }
}

export async function keysOf(records: RecordView): Promise<string[]> {
  const keys: string[] = []
  for await (const batch of records) keys.push(...batch.map(({ key }) => keyFromBytes(key)))
  return keys
}
