/**
 * Notices a record that damage has hidden from a scan of the history. Revisions are consecutive,
 * and so are the changes within one. Only the last of several changes leaves no gap.
 */

import { assert } from '../base/assert.ts'
import { withDamageAdvice } from '../base/damage.ts'
import { EMPTY_KEY } from '../base/key.ts'
import { countUpTo, entryAt } from './key-index.ts'
import { isBefore, type Revision } from './revision.ts'
import type { TreeIndex } from './tree-index.ts'

export class HistoryGaps {
  readonly #index: TreeIndex
  #previous: Revision
  /** A restored history may have come with gaps, and each would cost a walk of the index. */
  #hasHarmlessGaps = false

  /** Checks the changes from `first` on, which must not be compacted. */
  constructor(index: TreeIndex, { main, sub }: Revision) {
    this.#index = index
    this.#previous = sub === 0 ? { main: main - 1, sub: Infinity } : { main, sub: sub - 1 }
  }

  /** Takes the scanned revisions in order. Fails if the index has one that the scan skipped. */
  check(next: Revision): void {
    const previous = this.#previous
    if (this.#hasHarmlessGaps || !isBefore(previous, next)) return
    this.#previous = next
    if (next.main === previous.main && next.sub === previous.sub + 1) return
    if (next.main === previous.main + 1 && next.sub === 0) return
    this.#assertNoneBetween(previous, next)
    this.#hasHarmlessGaps = true
  }

  #assertNoneBetween(previous: Revision, next: Revision): void {
    this.#index.ascendChanged(EMPTY_KEY, undefined, previous.main - 1, (_key, index) => {
      const end = countUpTo(index, next.main)
      for (let at = countUpTo(index, previous.main - 1); at < end; at++) {
        const entry = entryAt(index, at)
        if (isBefore(previous, entry) && isBefore(entry, next))
          assert(false, withDamageAdvice('a record is missing'), { ...entry })
      }
      return true
    })
  }
}
