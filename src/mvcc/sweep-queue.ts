/** The sweeps whose records are not all written yet, oldest first. */

import { assert } from '../base/assert.ts'
import type { Backend } from '../base/ports.ts'
import type { Change } from './change.ts'
import type { Sweep } from './sweep.ts'

/** Called with a batch of the keys that a sweep deleted. */
export type OnSwept = (sweep: Sweep, changes: readonly Change[]) => void

/** Sweep records written per batch: about half a millisecond of work. */
export const SWEEP_BATCH = 200

export class SweepQueue {
  readonly pending: Sweep[] = []
  readonly listeners: OnSwept[] = []

  /** Writes the next `max` records. */
  write(backend: Backend, max: number): void {
    for (let left = max; left > 0;) {
      const [sweep] = this.pending
      if (sweep === undefined) return
      const changes = sweep.write(backend, Math.min(left, SWEEP_BATCH))
      left -= changes.length
      if (sweep.isWritten) this.pending.shift()
      else if (changes.length === 0) assert(false, 'a sweep finds all the keys it deleted')
      for (const listener of this.listeners) listener(sweep, changes)
    }
  }

  /** A sweep reads the revision before its own until its last record is written. */
  readsBelow(revision: number): boolean {
    const [oldest] = this.pending
    return oldest !== undefined && oldest.revision <= revision
  }
}
