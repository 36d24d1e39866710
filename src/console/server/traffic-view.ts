/** Summarizes recent writes: the busiest folders and the largest values. */

import type { TrafficResponse } from '../api-types.ts'
import type { Key } from '../../base/key.ts'
import { valueOf } from '../../mvcc/kv.ts'
import type { Store } from '../../mvcc/store.ts'
import type { Yield } from '../../server/reads/sliced-reads.ts'
import type { ResponseRoom } from './response-room.ts'

/** The number of recent changes to scan. */
const CHANGES = 1000
const SLICE_CHANGES = 200
/** The number of folders and values to report. */
const TOP_COUNT = 10
/** `/registry/pods/default` counts towards `/registry/pods/`. */
const FOLDER = /^.?[^/]*\/(?:[^/]*\/)?/s

export async function viewTraffic(
  store: Store,
  yieldTurn: Yield,
  room: ResponseRoom,
): Promise<TrafficResponse> {
  const pin = store.pin(store.compactedRevision)
  try {
    const changes = store.newestChanges({ type: 'all' }, CHANGES)
    const folders = new Map<string, number>()
    const sizes = new Map<Key, number>()
    for (const [i, { key, main, sub, version }] of changes.entries()) {
      const folder = FOLDER.exec(key)?.[0] ?? key
      folders.set(folder, (folders.get(folder) ?? 0) + 1)
      if (version > 0 && !sizes.has(key))
        sizes.set(key, valueOf(store.record({ main, sub })).length)
      if (i % SLICE_CHANGES === SLICE_CHANGES - 1) await yieldTurn()
    }
    return {
      changes: changes.length,
      folders: largest(folders).map(([folder, count]) => ({
        key: room.base64(folder as Key),
        count,
      })),
      values: largest(sizes).map(([key, bytes]) => ({ key: room.base64(key), bytes })),
    }
  } finally {
    pin.release()
  }
}

function largest<Name>(amounts: ReadonlyMap<Name, number>): [Name, number][] {
  return [...amounts].toSorted(([, a], [, b]) => b - a).slice(0, TOP_COUNT)
}
