/** Carries the markers of a write from one step to the next. See `marker-keys.ts`. */

import { endOfPrefix } from '../../../base/key-range.ts'
import type { Key } from '../../../base/key.ts'
import type { Interval } from '../../../base/key-set.ts'
import { isMarkerKey, lastingMarkerOf, markedKeyOf } from '../../../base/marker-keys.ts'
import { WriteMarkers, type MarkedWrite } from '../../../revert/write-markers.ts'
import { isLive, isLiveAt, newestMain } from '../../../mvcc/key-index.ts'
import type { Store } from '../../../mvcc/store.ts'
import type { Yield } from '../../../server/reads/sliced-reads.ts'
import type { LocalWrites } from './local-writes.ts'
import type { RevertRevisions } from './stored-differences.ts'

const SLICE_KEYS = 2000

/** Takes over the lease of the earlier steps, unless it has expired. */
export async function markersOf(
  writes: LocalWrites,
  lease: bigint | undefined,
  write: MarkedWrite,
): Promise<WriteMarkers> {
  const markers = new WriteMarkers(writes, write, () => undefined)
  if (lease === undefined) return markers
  const keys = await writes.keysOf(lease)
  if (keys.length === 0 || !keys.every(isMarkerKey)) return markers
  await writes.renew(lease)
  markers.resume(lease, keys)
  return markers
}

/** Returns the lasting markers of a key that were put up to the revision `since`. */
export function earlierMarkers(store: Store, key: Key, since: number): Key[] {
  const found: Key[] = []
  const prefix = lastingMarkerOf(key)
  store.index.ascendChanged(prefix, endOfPrefix(prefix), 0, (marker, index) => {
    if (isMarkerKey(marker) && isLive(index) && newestMain(index) <= since) found.push(marker)
    return true
  })
  return found
}

/**
 * Returns the lasting markers that the write which began at `since` removes at its end: its own,
 * the earlier ones of the same keys, whose write it repeats, and those that its `target` undoes.
 */
export async function completedMarkers(
  store: Store,
  intervals: readonly Interval[],
  since: number,
  target: RevertRevisions | undefined,
  yieldTurn: Yield,
): Promise<Key[]> {
  const found: Key[] = []
  const after = Math.min(since, target?.oldest ?? since)
  for (const { start, end } of intervals) {
    for (let next: Key | undefined = start; next !== undefined; await yieldTurn()) {
      const first: Key = next
      let count = 0
      next = undefined
      store.index.ascendChanged(first, end, after, (key, index) => {
        if (++count > SLICE_KEYS) next = key
        else if (isMarkerKey(key) && isLive(index)) {
          const marked = markedKeyOf(key)
          if (key === lastingMarkerOf(marked, since))
            found.push(key, ...earlierMarkers(store, marked, since))
          else if (key.startsWith(lastingMarkerOf(marked)) && newestMain(index) <= since) {
            const past = target?.revisionsOf(index)?.[0]
            if (past !== undefined && !isLiveAt(index, past)) found.push(key)
          }
        }
        return next === undefined
      })
    }
  }
  return found
}
