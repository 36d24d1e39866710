/** Carries the markers of a write from one step to the next. See `marker-keys.ts`. */

import { EMPTY_KEY, type Key } from '../../../base/key.ts'
import type { Interval } from '../../../base/key-set.ts'
import { isMarkerKey, markerKeyOf } from '../../../base/marker-keys.ts'
import { WriteMarkers } from '../../../revert/write-markers.ts'
import { isLive, isLiveAt, newestMain } from '../../../mvcc/key-index.ts'
import type { Store } from '../../../mvcc/store.ts'
import type { Yield } from '../../../server/reads/sliced-reads.ts'
import type { LocalWrites } from './local-writes.ts'
import type { RevertRevisions } from './stored-differences.ts'

const SLICE_KEYS = 2000
const LASTING = markerKeyOf(EMPTY_KEY, 0n)

/** Takes over the lease of the earlier steps, unless it has expired. */
export async function markersOf(
  writes: LocalWrites,
  lease: bigint | undefined,
  lastKey: Key | undefined,
): Promise<WriteMarkers> {
  const markers = new WriteMarkers(writes, () => undefined, lastKey)
  if (lease === undefined) return markers
  const keys = await writes.keysOf(lease)
  if (keys.length === 0 || !keys.every(isMarkerKey)) return markers
  await writes.renew(lease)
  markers.resume(lease, keys)
  return markers
}

/** An import repeats the write that has marked one of its keys. */
export function hasLastingMarker(store: Store, key: Key): boolean {
  return store.versionAt(markerKeyOf(key, 0n), store.currentRevision) !== undefined
}

/**
 * Returns the lasting markers that a write removes at its end: those that its steps have put after
 * `since`, and those that its `target` undoes.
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
        else if (key.endsWith(LASTING) && isLive(index)) {
          const past = target?.revisionsOf(index)?.[0]
          const isUndone = past !== undefined && !isLiveAt(index, past)
          if (isUndone || newestMain(index) > since) found.push(key)
        }
        return next === undefined
      })
    }
  }
  return found
}
