/**
 * Records that an index compaction has dropped, but has yet to discard from the backend.
 *
 * They are discarded in the order in which they were added, so a key loses its oldest versions
 * first. A snapshot taken in between then has no put without its tombstone, and no gap that would
 * falsify etcd's count of a key's versions.
 */

import type { Key } from '../base/key.ts'
import type { Backend } from '../base/ports.ts'
import { keyOf } from './kv.ts'
import { encodeRevisionParts, type Revision } from './revision.ts'

/** `bytes` is the record's share of the bytes in use. */
export type OnDiscarded = (key: Key, revision: Revision, bytes: number) => void

export class Leftovers {
  /**
   * Pairs of a main and a sub revision; the main revision of a tombstone is negated. Millions of
   * objects would take three times the memory.
   */
  #parts: number[] = []
  #next = 0

  get isEmpty(): boolean {
    return this.#parts.length === 0
  }

  add(main: number, sub: number, tombstone: boolean): void {
    this.#parts.push(tombstone ? -main : main, sub)
  }

  /** Returns the number of records discarded, at most `max`. Asks `isLate` after each. */
  discardFrom(
    backend: Backend,
    max: number,
    isLate: () => boolean,
    onDiscarded?: OnDiscarded,
  ): number {
    const parts = this.#parts
    let count = 0
    while (count < max && this.#next < parts.length) {
      const main = parts[this.#next++]!
      const sub = parts[this.#next++]!
      const name = encodeRevisionParts(Math.abs(main), sub, main < 0)
      const record = backend.discard(name)
      if (record !== undefined)
        onDiscarded?.(keyOf(record), { main: Math.abs(main), sub }, name.length + record.length)
      count++
      if (isLate()) break
    }
    if (this.#next === parts.length) {
      this.#parts = []
      this.#next = 0
    }
    return count
  }
}
