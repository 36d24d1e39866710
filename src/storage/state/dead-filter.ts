/** Hides the records that were dead when a read began. The read must go in key order. */

import { keyFromBytes, type Key } from '../../base/key.ts'
import type { BackendRecord } from '../../base/ports.ts'
import { DeadRecords } from './dead-records.ts'
import type { SavedRevisionRange } from './revision-ranges.ts'

export class DeadFilter {
  /** The revision ranges with dead records that the read has not reached, the next one last. */
  readonly #ahead: SavedRevisionRange[]
  /** The dead records that the read has yet to pass in the current revision range. */
  #keys = new Set<Key>()

  constructor(ranges: readonly SavedRevisionRange[]) {
    this.#ahead = ranges.filter(({ dead }) => dead.length > 0).reverse()
  }

  apply(records: readonly BackendRecord[]): readonly BackendRecord[] {
    if (this.#ahead.length === 0 && this.#keys.size === 0) return records
    return records.filter(({ key }) => !this.#isDead(keyFromBytes(key)))
  }

  #reachesNext(key: Key): boolean {
    const next = this.#ahead.at(-1)
    return next !== undefined && next.start <= key
  }

  #isDead(key: Key): boolean {
    let reached: SavedRevisionRange | undefined
    while (this.#reachesNext(key)) reached = this.#ahead.pop()
    if (reached !== undefined) {
      const dead = new DeadRecords(reached.dead)
      this.#keys = new Set()
      for (let at = 0; at < dead.count; at++) this.#keys.add(dead.revisionKey(at))
    }
    return this.#keys.delete(key)
  }
}
