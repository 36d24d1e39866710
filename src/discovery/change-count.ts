/** Counts the changes of keys that DNS answers from: while it stays the same, so do the answers. */

import { prefixRange } from '../base/key-range.ts'
import { keyFromText } from '../base/key.ts'
import type { Commit } from '../mvcc/store.ts'
import { SERVICE_PREFIX } from './dns-name.ts'
import { COPIES } from './service-keys.ts'

const PREFIXES = [SERVICE_PREFIX, COPIES]
const RANGES = PREFIXES.map((prefix) => prefixRange(keyFromText(prefix)))

export class ChangeCount {
  count = 0

  onCommit({ sweeps = [], changes }: Commit): void {
    if (sweeps.some(({ keys }) => RANGES.some((range) => keys.overlaps(range)))) {
      this.count++
    }
    for (const { key } of changes) {
      if (key.startsWith(SERVICE_PREFIX) || key.startsWith(COPIES)) this.count++
    }
  }
}
