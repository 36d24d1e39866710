/** Counts operations on the store. */

import type { Commit } from '../../mvcc/store.ts'
import type { OperationCounts } from './metric-sources.ts'

export class OperationCounter implements OperationCounts {
  /** Calls of any kind. */
  calls = 0
  range = 0
  put = 0
  delete = 0
  txn = 0
  /** Bytes of all records written. */
  putBytes = 0

  onCommit({ sweeps, changes }: Commit): void {
    const swept = sweeps?.reduce((sum, { count }) => sum + count, 0) ?? 0
    this.delete += swept
    for (const { type, record } of changes) {
      this[type]++
      if (type === 'put') this.putBytes += record.length
    }
    if (swept + changes.length > 1) this.txn++
  }
}
