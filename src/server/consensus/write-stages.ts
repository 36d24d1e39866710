/** Breaks down a write's latency into stages, from the call to its outcome. */

import type { Stages } from '../stages.ts'

interface BlockWrite {
  readonly lastIndex: number
  readonly startMs: number
  readonly endMs: number
}

/** Timestamps from the server's clock. */
export interface WriteTimes {
  readonly requestedMs: number
  /** The time at which Raft accepted it. It is later than `requestedMs` if there was no leader. */
  readonly acceptedMs: number
  /** The time at which its batch was known to be committed. */
  readonly committedMs: number
  readonly appliedMs: number
}

/** A member that is far behind keeps only the newest writes. */
const WRITES_MAX = 1000

/** The writes of the Raft log whose entries are still to be applied, oldest first. */
export class BlockWrites {
  readonly #writes: BlockWrite[] = []

  onWritten(lastIndex: number, startMs: number, endMs: number): void {
    this.#writes.push({ lastIndex, startMs, endMs })
    if (this.#writes.length > WRITES_MAX) this.#writes.shift()
  }

  onApplied(index: number): void {
    while ((this.#writes[0]?.lastIndex ?? Infinity) <= index) this.#writes.shift()
  }

  /**
   * Returns the stages of entry `index`. On a follower, the time before the local write counts as
   * the leader's. A majority may have the entry before the local disk does.
   */
  stagesOf(index: number, isLeader: boolean, times: WriteTimes): Stages {
    const { requestedMs, acceptedMs, committedMs, appliedMs } = times
    const write = this.#writes.find(({ lastIndex }) => lastIndex >= index)
    const startMs = Math.min(write?.startMs ?? committedMs, committedMs)
    const endMs = Math.min(write?.endMs ?? startMs, committedMs)
    return {
      'no-leader-ms': acceptedMs - requestedMs,
      [isLeader ? 'queue-ms' : 'leader-ms']: startMs - acceptedMs,
      'disk-ms': endMs - startMs,
      'majority-ms': committedMs - endMs,
      'apply-ms': appliedMs - committedMs,
    }
  }
}
