/** Finds the latest changes in a range, using only the key index. */

import type { KeyRange } from '../base/key-range.ts'
import type { Key } from '../base/key.ts'
import { entriesOf, newestMain, type KeyEntry, type KeyIndex } from './key-index.ts'
import { isBefore } from './revision.ts'
import type { TreeIndex } from './tree-index.ts'

/** A put, or a deletion if `version` is 0. */
export interface PastChange extends KeyEntry {
  readonly key: Key
  /** The previous entry, if it is a put that is still readable. */
  readonly previous: KeyEntry | undefined
}

/**
 * Limits how many keys are visited that tie with the oldest revision in the result. A large
 * deletion changes all its keys in one revision, and any of them will do.
 */
const TIES_MAX = 1000

/** Returns at most `max` (>= 1) changes, newest first, without compacted ones. */
export function newestChanges(
  index: Pick<TreeIndex, 'visitNewest'>,
  range: KeyRange,
  max: number,
  compacted: number,
): PastChange[] {
  const found: PastChange[] = []
  let ties = 0
  const floor = (): number => {
    const last = found.length < max ? undefined : found.at(-1)
    if (last === undefined) return -Infinity
    return ties < TIES_MAX ? last.main : last.main + 1
  }
  index.visitNewest(range, floor, (key, keyIndex) => {
    if (newestMain(keyIndex) === floor()) ties++
    const entries = readableEntries(keyIndex, max + 1, compacted)
    for (let at = entries.length - 1; at >= 0; at--) {
      const entry = entries[at]
      if (entry === undefined || entry.main < floor()) return
      const before = entries[at - 1]
      const previous = before === undefined || before.version === 0 ? undefined : before
      insert(found, { ...entry, key, previous })
      if (found.length > max) found.pop()
    }
  })
  return found
}

/**
 * Skips entries that are unreadable at the compacted revision: an index compaction may remove them
 * any time.
 */
function readableEntries(index: KeyIndex, max: number, compacted: number): readonly KeyEntry[] {
  const entries = entriesOf(index, max)
  const first = entries.findLastIndex(({ main }) => main <= compacted)
  if (first === -1) return entries
  return entries.slice(entries[first]?.version === 0 ? first + 1 : first)
}

function insert(changes: PastChange[], change: PastChange): void {
  let low = 0
  let high = changes.length
  while (low < high) {
    const middle = (low + high) >>> 1
    const other = changes[middle]
    if (other !== undefined && isBefore(change, other)) low = middle + 1
    else high = middle
  }
  changes.splice(low, 0, change)
}
