/**
 * The keys of one lease. A large set is kept sorted, so that revoking the lease, which deletes the
 * keys in order, does not have to sort them.
 */

import { rangeContains, rangeEnd, rangeStart, type KeyRange } from '../base/key-range.ts'
import type { Key } from '../base/key.ts'
import { OrderedMap } from '../base/ordered-map.ts'

const MANY = 1000
/** Some keys of a deleted range stay in the map with the value false, until `purge`. */
const MEASURE = { live: (isThere: boolean) => isThere, stamp: () => 0, swept: () => false }

export class LeaseKeys {
  /** Empty once the keys have moved to `#many`. */
  readonly #few: Set<Key>
  #many: OrderedMap<boolean> | undefined

  constructor() {
    this.#few = new Set()
    this.#many = undefined
  }

  get size(): number {
    return this.#many?.liveCount ?? this.#few.size
  }

  has(key: Key): boolean {
    return this.#many === undefined ? this.#few.has(key) : this.#many.get(key) === true
  }

  add(key: Key): void {
    if (this.#many !== undefined) {
      this.#many.set(key, true)
      return
    }
    this.#few.add(key)
    if (this.#few.size < MANY) return
    const many = new OrderedMap<boolean>(MEASURE)
    for (const one of this.inOrder()) many.set(one, true)
    this.#many = many
    this.#few.clear()
  }

  delete(key: Key): void {
    if (this.#many === undefined) this.#few.delete(key)
    else this.#many.delete(key)
  }

  /** In a large set, this does not visit each key. Call `purge` for each one later. */
  deleteRange(range: KeyRange): void {
    if (range.type === 'half-open' && range.end <= range.start) return
    if (this.#many !== undefined) this.#many.sweep(rangeStart(range), rangeEnd(range), 0)
    else for (const key of this.#few) if (rangeContains(range, key)) this.#few.delete(key)
  }

  /** Frees the entry of a key that `deleteRange` removed. */
  purge(key: Key): void {
    if (this.#many?.get(key) === false) this.#many.delete(key)
  }

  clear(): void {
    this.#few.clear()
    this.#many = undefined
  }

  /** In byte order. */
  inOrder(): Key[] {
    return this.#many?.liveKeys() ?? [...this.#few].sort()
  }
}
