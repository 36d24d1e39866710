/**
 * The bytes in use below a prefix. One walk measures the records that exist. From its start on,
 * each new record is added and each discarded one subtracted, so nothing is measured twice.
 */

import { assert } from '../base/assert.ts'
import type { Key } from '../base/key.ts'
import type { Change } from './change.ts'
import type { RecordReader } from './record-reader.ts'
import type { Revision } from './revision.ts'
import { putBytes, SizeWalk, tombstoneBytes } from './size-walk.ts'
import type { Store } from './store.ts'

export class ByteCount {
  readonly #store: Store
  readonly #prefix: Key
  readonly #walk: SizeWalk
  readonly #generation: number
  #bytes = 0

  constructor(store: Store, prefix: Key, batchSize?: number) {
    this.#store = store
    this.#prefix = prefix
    this.#generation = store.generation
    this.#walk = new SizeWalk(store, prefix, (_key, bytes) => (this.#bytes += bytes), { batchSize })
  }

  /** Undefined until the walk is done. */
  get bytes(): number | undefined {
    return this.#walk.isDone ? this.#bytes : undefined
  }

  get records(): RecordReader {
    return this.#walk.records
  }

  /**
   * Returns false if the walk has to wait for a compaction. It would pass leftovers without seeing
   * them, and they would then be subtracted without having been added.
   */
  step(isLate: () => boolean): boolean {
    if (this.#store.hasLeftovers) return false
    this.#walk.step(isLate)
    return true
  }

  onWritten(revision: number, changes: readonly Change[]): void {
    if (revision <= this.#walk.revision) return
    for (const { type, key, record } of changes) {
      if (!key.startsWith(this.#prefix)) continue
      this.#bytes += type === 'put' ? putBytes(record) : tombstoneBytes(key)
    }
  }

  /** Ignores the records of a snapshot that has replaced the counted state. */
  onDiscarded(key: Key, revision: Revision, bytes: number): void {
    if (!key.startsWith(this.#prefix) || this.#generation !== this.#store.generation) return
    const walk = this.#walk
    if (revision.main > walk.revision || walk.hasPassed(key, revision)) this.#bytes -= bytes
    assert(this.#bytes >= 0, 'a folder discards only bytes that were counted')
  }
}
