/**
 * The keys that a transaction's deletes cover, for the duplicate-key check.
 *
 * In this check, etcd does not treat a range_end of one zero byte as "no upper bound". Such a
 * delete covers nothing, so a transaction may delete from a key onward and also put a later key.
 */

import { IntervalTree } from '../../../base/interval-tree.ts'
import type { Key } from '../../../base/key.ts'

interface Deletion {
  readonly key: Key
  readonly rangeEnd: Key
}

export class DeletedKeys {
  readonly #keys = new Set<Key>()
  readonly #ranges = new IntervalTree<Deletion>()

  add(deletion: Deletion): void {
    const { key, rangeEnd } = deletion
    if (rangeEnd.length === 0) this.#keys.add(key)
    else if (key < rangeEnd) this.#ranges.add(key, rangeEnd, deletion)
  }

  addAll(other: DeletedKeys): void {
    for (const key of other.#keys) this.#keys.add(key)
    for (const deletion of other.#ranges.values()) this.add(deletion)
  }

  has(key: Key): boolean {
    if (this.#keys.has(key)) return true
    const found: ReadonlySet<Deletion>[] = []
    this.#ranges.collect(key, found)
    return found.length > 0
  }
}
