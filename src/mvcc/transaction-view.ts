/**
 * The keys as one operation of a transaction saw them: after the changes before it, and without the
 * later ones. It lets a response be read after its transaction has ended. The caller pins the
 * revision before the transaction.
 */

import type { KeyRange } from '../base/key-range.ts'
import type { Key } from '../base/key.ts'
import { versionBefore, type KeyVersion } from './key-index.ts'
import { RangeCursor, type VersionSource } from './range-cursor.ts'
import type { Revision } from './revision.ts'
import type { Store } from './store.ts'

export class TransactionView implements VersionSource {
  readonly #store: Store
  readonly #next: Revision
  readonly #count: number

  /**
   * `next` is the transaction's next change, and `count` the size of the range that will be read.
   */
  constructor(store: Store, next: Revision, count: number) {
    this.#store = store
    this.#next = next
    this.#count = count
  }

  get generation(): number {
    return this.#store.generation
  }

  count(): number {
    return this.#count
  }

  cursor(range: KeyRange, revision: number): RangeCursor {
    return new RangeCursor(this, range, revision)
  }

  versionAt(key: Key): KeyVersion | undefined {
    const index = this.#store.index.get(key)
    return index === undefined ? undefined : versionBefore(index, key, this.#next)
  }

  versionsAt(start: Key, end: Key | undefined, _revision: number, max: number): KeyVersion[] {
    return this.#store.index.versionsBefore(start, end, this.#next, max)
  }
}
