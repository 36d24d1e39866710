/** Counts the marks and the markers in a folder, which its limit for keys leaves out. */

import { prefixRange } from '../../../base/key-range.ts'
import type { Key } from '../../../base/key.ts'
import { isMarkKey, servicesIn } from '../../../base/mark-keys.ts'
import { isMarkerKey } from '../../../base/marker-keys.ts'
import type { Change, Store } from '../../../mvcc/store.ts'

const BATCH_KEYS = 1000
const MARKERS_MAX = 10_000

export function countMarks(store: Store, prefix: Key): number {
  const services = servicesIn(prefix)
  if (services === undefined) return 0
  const cursor = store.cursor(prefixRange(services), store.currentRevision)
  let count = 0
  while (!cursor.isDone) count += cursor.next(BATCH_KEYS).filter(({ key }) => isMarkKey(key)).length
  return count
}

/** Markers may be anywhere, but rarely last. So they are noted as they are written. */
export class LiveMarkers {
  readonly #store: Store
  readonly #keys = new Set<Key>()

  constructor(store: Store) {
    this.#store = store
  }

  onChanges(changes: readonly Change[]): void {
    for (const { type, key } of changes) {
      if (type === 'delete') this.#keys.delete(key)
      else if (this.#keys.size < MARKERS_MAX && isMarkerKey(key)) this.#keys.add(key)
    }
  }

  countIn(prefix: Key): number {
    let count = 0
    for (const key of this.#keys) {
      // A sweep or a snapshot removes keys without a change.
      if (!this.#store.versionAt(key, this.#store.currentRevision)) this.#keys.delete(key)
      else if (key.startsWith(prefix)) count++
    }
    return count
  }
}
