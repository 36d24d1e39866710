/**
 * The keys that a transaction's deletes cover, for the duplicate-key check.
 *
 * In this check, etcd does not treat a range_end of one zero byte as "no upper bound". Such a
 * delete covers nothing, so a transaction may delete from a key onward and also put a later key.
 */

import type { KeyRange } from '../../../base/key-range.ts'
import { KeySet } from '../../../base/key-set.ts'
import type { Key } from '../../../base/key.ts'

export class DeletedKeys {
  readonly #keys = new Set<Key>()
  readonly #ranges: KeyRange[] = []
  /** The union of the first `#coveredCount` ranges, extended lazily by `has`. */
  #covered = new KeySet([])
  #coveredCount = 0

  add({ key, rangeEnd }: { readonly key: Key; readonly rangeEnd: Key }): void {
    if (rangeEnd.length === 0) this.#keys.add(key)
    else if (key < rangeEnd) this.#ranges.push({ type: 'half-open', start: key, end: rangeEnd })
  }

  addAll(other: DeletedKeys): void {
    for (const key of other.#keys) this.#keys.add(key)
    for (const range of other.#ranges) this.#ranges.push(range)
  }

  has(key: Key): boolean {
    if (this.#keys.has(key)) return true
    if (this.#coveredCount < this.#ranges.length) {
      this.#covered = new KeySet(this.#ranges.slice(this.#coveredCount), this.#covered)
      this.#coveredCount = this.#ranges.length
    }
    return this.#covered.holds({ type: 'point', key })
  }
}
