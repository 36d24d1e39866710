/** Counts the marks in a folder, which its limit for keys leaves out. */

import { prefixRange } from '../../../base/key-range.ts'
import type { Key } from '../../../base/key.ts'
import { isMarkKey, servicesIn } from '../../../base/mark-keys.ts'
import type { Store } from '../../../mvcc/store.ts'

const BATCH_KEYS = 1000

export function countMarks(store: Store, prefix: Key): number {
  const services = servicesIn(prefix)
  if (services === undefined) return 0
  const cursor = store.cursor(prefixRange(services), store.currentRevision)
  let count = 0
  while (!cursor.isDone) count += cursor.next(BATCH_KEYS).filter(({ key }) => isMarkKey(key)).length
  return count
}
