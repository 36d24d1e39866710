/** Pages through the changes in a range of keys, in slices, using only the key index. */

import { rangeEnd, rangeStart, type KeyRange } from '../base/key-range.ts'
import type { Key } from '../base/key.ts'
import { countUpTo, entryAt, type KeyIndex } from './key-index.ts'
import type { PastChange } from './newest-changes.ts'
import type { Revision } from './revision.ts'
import type { TreeIndex } from './tree-index.ts'

const SLICE_WORK = 2000

export interface ChangeQuery {
  readonly range: KeyRange
  /** Changes up to and including this revision are omitted. */
  readonly after: number
  /** Changes from this position on are omitted. */
  readonly before: Revision
  readonly max: number
  /** The caller pins this revision. */
  readonly compacted: number
}

/** Returns the newest `max` changes that match, newest first. */
export async function pastChanges(
  index: TreeIndex,
  query: ChangeQuery,
  onSlice: () => Promise<void>,
): Promise<PastChange[]> {
  let found: PastChange[] = []
  let { after } = query
  const trim = (): void => {
    found = found.toSorted((a, b) => b.main - a.main || b.sub - a.sub).slice(0, query.max)
    after = (found[query.max - 1]?.main ?? after + 1) - 1
  }
  const visit = (key: Key, entries: KeyIndex): number => {
    const changes = changesOfKey(key, entries, query, after)
    if (found.push(...changes) >= 2 * query.max) trim()
    return 1 + changes.length
  }
  await visitChanged(index, query.range, () => after, visit, onSlice)
  trim()
  return found
}

/**
 * Visits the keys in the range that changed after the revision `after()`, in key order.
 * `visit` returns its work, in changes read.
 */
export async function visitChanged(
  index: TreeIndex,
  range: KeyRange,
  after: () => number,
  visit: (key: Key, entries: KeyIndex) => number,
  onSlice: () => Promise<void>,
): Promise<void> {
  const end = rangeEnd(range)
  let next: Key | undefined = rangeStart(range)
  while (next !== undefined) {
    const start: Key = next
    let work = 0
    next = undefined
    index.ascendChanged(start, end, after(), (key, entries) => {
      if (work < SLICE_WORK) work += visit(key, entries)
      else next = key
      return next === undefined
    })
    if (next !== undefined) await onSlice()
  }
}

/** Returns the position of a key's oldest entry that is still readable. */
export function firstReadable(entries: KeyIndex, compacted: number): number {
  const count = countUpTo(entries, compacted)
  return count === 0 || entryAt(entries, count - 1).version === 0 ? count : count - 1
}

/** Returns up to `max` changes of one key, newest first. */
export function changesOfKey(
  key: Key,
  entries: KeyIndex,
  { before, max, compacted }: Pick<ChangeQuery, 'before' | 'max' | 'compacted'>,
  after: number,
): PastChange[] {
  const readable = firstReadable(entries, compacted)
  const first = Math.max(readable, countUpTo(entries, after))
  const found: PastChange[] = []
  for (let at = countUpTo(entries, before.main) - 1; at >= first && found.length < max; at--) {
    const { main, sub, version, created } = entryAt(entries, at)
    if (main === before.main && sub >= before.sub) continue
    const previous = version !== 1 && at > readable ? entryAt(entries, at - 1) : undefined
    found.push({ main, sub, version, created, key, previous })
  }
  return found
}
