/** The timings that the consensus code passes to the monitoring of slow requests. */

import type { EntryType } from '../raft/types.ts'
import type { Caller } from './caller.ts'
import type { ErrorName } from './errors.ts'

/** A breakdown of a request's time, in milliseconds per stage. */
export type Stages = Readonly<Record<string, number>>

export interface TimedOutWrite {
  readonly caller: Caller
  readonly type: EntryType
  readonly data: Uint8Array
  readonly tookMs: number
  readonly error: ErrorName
  /** No leader accepted it. */
  readonly isHeld: boolean
}
