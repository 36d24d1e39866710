/**
 * Finds a write transaction's earlier changes and sweeps by range. A nested transaction may delete
 * 20,000 ranges, so a scan of all changes for each of them would take seconds.
 */

import { IntervalTree } from '../base/interval-tree.ts'
import { rangeEnd, rangeStart, type KeyRange } from '../base/key-range.ts'
import type { Key } from '../base/key.ts'
import type { Change } from './change.ts'

export class TouchedRanges {
  readonly #changes = new IntervalTree<Change>()
  readonly #swept = new IntervalTree<KeyRange>()

  /** Returns the changes in the range, in key order. `all` may only grow between calls. */
  changesIn(range: KeyRange, all: readonly Change[]): Change[] {
    for (const change of all.slice(this.#changes.size))
      this.#changes.add(change.key, `${change.key}\0` as Key, change)
    return this.#changes.overlapping(rangeStart(range), rangeEnd(range))
  }

  /** Adds a swept range, and returns the earlier ones that overlap it. */
  addSwept(range: KeyRange): KeyRange[] {
    const [start, end] = [rangeStart(range), rangeEnd(range)]
    const earlier = this.#swept.overlapping(start, end)
    this.#swept.add(start, end, range)
    return earlier
  }
}
