/** Counts changes to the keys that DNS answers from. A change invalidates cached answers. */

import { prefixRange } from '../base/key-range.ts'
import { keyFromText } from '../base/key.ts'
import type { MemberView } from '../server/member-view.ts'
import { SERVICE_PREFIX } from './dns-name.ts'
import { COPIES } from './service-keys.ts'

const PREFIXES = [SERVICE_PREFIX, COPIES]
const RANGES = PREFIXES.map((prefix) => prefixRange(keyFromText(prefix)))

/** Starts counting, and returns a function that reads the count. */
export function countChanges({ onCommit }: Pick<MemberView, 'onCommit'>): () => number {
  let count = 0
  onCommit(({ sweeps = [], changes }) => {
    if (sweeps.some(({ keys }) => RANGES.some((range) => keys.overlaps(range)))) count++
    for (const { key } of changes) {
      if (key.startsWith(SERVICE_PREFIX) || key.startsWith(COPIES)) count++
    }
  })
  return () => count
}
