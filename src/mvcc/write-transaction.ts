/**
 * One write transaction. Its changes share the next main revision and differ in `sub`. They go into
 * the index and the backend immediately: reads inside the transaction see them at `readRevision`,
 * and readers at the current revision do not. There is no rollback, so the caller must check
 * everything before the first change.
 */

import { assert } from '../base/assert.ts'
import type { KeyRange } from '../base/key-range.ts'
import { rangeEnd, rangeStart } from '../base/key-range.ts'
import type { Key } from '../base/key.ts'
import type { Backend } from '../base/ports.ts'
import type { Change } from './change.ts'
import type { Commit } from './commit.ts'
import type { KeyVersion } from './key-index.ts'
import { encodeDeletion, encodeFields, encodeTombstone } from './kv.ts'
import { encodeRevisionParts } from './revision.ts'
import { Sweep } from './sweep.ts'
import { SweptList, SweptRange, type SweptKeys } from './swept-keys.ts'
import { TouchedRanges } from './touched-ranges.ts'
import type { TreeIndex } from './tree-index.ts'

const NO_SWEEPS: readonly Sweep[] = []

export class WriteTransaction {
  /** The main revision of what this transaction writes. */
  readonly revision: number
  readonly #index: TreeIndex
  readonly #backend: Backend
  readonly #onEnd: (revision: number, sweeps: readonly Sweep[]) => void
  #sweeps: Sweep[] | undefined
  /** Created by the first deletion of a range. */
  #touched: TouchedRanges | undefined
  #sweptCount: number
  #changes: Change[]
  #ended: boolean

  constructor(
    revision: number,
    index: TreeIndex,
    backend: Backend,
    onEnd: (revision: number, sweeps: readonly Sweep[]) => void,
  ) {
    this.revision = revision
    this.#index = index
    this.#backend = backend
    this.#onEnd = onEnd
    this.#sweeps = undefined
    this.#touched = undefined
    this.#sweptCount = 0
    this.#changes = []
    this.#ended = false
  }

  get hasWritten(): boolean {
    return this.#changes.length > 0 || this.#sweeps !== undefined
  }

  /** The revision for reads inside the transaction: its own, once it has written. */
  get readRevision(): number {
    return this.hasWritten ? this.revision : this.revision - 1
  }

  get nextSub(): number {
    return this.#changes.length + this.#sweptCount
  }

  /** The changes that are held as objects. A sweep's are not. */
  get changeCount(): number {
    return this.#changes.length
  }

  /** Copies `value` into the record. A lease of 0n attaches none. */
  put(key: Key, value: Uint8Array, lease: bigint): void {
    this.#checkOpen()
    assert(key.length > 0, 'a stored key is not empty')
    const main = this.revision
    const sub = this.nextSub
    const previous = this.#index.put(key, main, sub)
    const createRevision = previous === undefined ? main : previous.createRevision
    const version = previous === undefined ? 1 : previous.version + 1
    const record = encodeFields(key, createRevision, main, version, value, lease)
    this.#backend.put(encodeRevisionParts(main, sub, false), record)
    this.#add(
      previous === undefined
        ? { type: 'put', key, record }
        : { type: 'put', key, record, previous: previous.modRevision },
    )
  }

  /** Deletes every live key in the range, and returns their last versions in key order. */
  deleteRange(range: KeyRange): readonly KeyVersion[] {
    this.#checkOpen()
    const deleted = this.#liveVersions(range)
    for (const version of deleted) this.#delete(version)
    return deleted
  }

  /** False if this transaction has put a key in the range, or has called `sweepKeys`. */
  canSweep(range: KeyRange): boolean {
    if (this.#sweeps?.[0]?.keys instanceof SweptList) return false
    return this.putKeysIn(range).length === 0
  }

  /** Returns the keys in the range that this transaction has put, in key order. */
  putKeysIn(range: KeyRange): Key[] {
    return this.#changesIn(range).flatMap(({ type, key }) => (type === 'put' ? key : []))
  }

  /** Like `deleteRange`, but writes the records later. Returns undefined if no key was live. */
  sweep(range: KeyRange): Sweep | undefined {
    this.#checkOpen()
    assert(this.canSweep(range), 'a transaction does not sweep keys that it has put')
    const gone = new Set(this.#changesIn(range).map(({ key }) => key))
    const count = this.#index.sweep(range, this.revision, this.nextSub)
    if (count === 0) return undefined
    return this.#addSweep(new SweptRange(range, this.#ranges.addSwept(range), gone), count)
  }

  /** Like `sweep`, for a sorted list of live keys. It must be the transaction's first change. */
  sweepKeys(keys: readonly Key[]): void {
    this.#checkOpen()
    assert(!this.hasWritten, 'a sweep of single keys comes first')
    if (keys.length === 0) return
    this.#index.sweepKeys(keys, this.revision)
    this.#addSweep(new SweptList(keys), keys.length)
  }

  /** Commits the changes. The transaction must not be used afterwards. */
  end(): Commit {
    this.#checkOpen()
    this.#ended = true
    const revision = this.readRevision
    this.#onEnd(revision, this.#sweeps ?? NO_SWEEPS)
    if (this.#sweeps === undefined) return { revision, changes: this.#changes }
    return { revision, sweeps: this.#sweeps, changes: this.#changes }
  }

  get #ranges(): TouchedRanges {
    return (this.#touched ??= new TouchedRanges())
  }

  #changesIn(range: KeyRange): Change[] {
    return this.#ranges.changesIn(range, this.#changes)
  }

  #liveVersions(range: KeyRange): KeyVersion[] {
    if (range.type !== 'point')
      return this.#index.versionsAt(rangeStart(range), rangeEnd(range), this.readRevision, Infinity)
    const version = this.#index.versionAt(range.key, this.readRevision)
    return version === undefined ? [] : [version]
  }

  #addSweep(keys: SweptKeys, count: number): Sweep {
    const place = {
      revision: this.revision,
      sub: this.nextSub,
      changesBefore: this.#changes.length,
    }
    const sweep = new Sweep(place, keys, count, this.#index)
    this.#sweeps ??= []
    this.#sweeps.push(sweep)
    this.#sweptCount += count
    return sweep
  }

  #delete({ key, modRevision }: KeyVersion): void {
    const main = this.revision
    const sub = this.nextSub
    this.#index.tombstone(key, main, sub)
    this.#backend.put(encodeRevisionParts(main, sub, true), encodeTombstone(key))
    const record = encodeDeletion(key, main)
    this.#add({ type: 'delete', key, record, previous: modRevision })
  }

  #add(change: Change): void {
    // Most transactions change one key, and the first push to an empty array allocates 17 slots.
    if (this.#changes.length === 0) this.#changes = [change]
    else this.#changes.push(change)
  }

  #checkOpen(): void {
    assert(!this.#ended, 'a transaction is not used after its end')
  }
}
