/** The result of a write transaction, as the watch hub and the applier receive it. */

import type { Change } from './change.ts'
import type { Sweep } from './sweep.ts'

export interface Commit {
  /** The store's new current revision; unchanged if nothing was written. */
  readonly revision: number
  /** Large deletions, in order. Their keys are reported later, and are not in `changes`. */
  readonly sweeps?: readonly Sweep[]
  /** All other changes, in the order they were made. */
  readonly changes: readonly Change[]
}
