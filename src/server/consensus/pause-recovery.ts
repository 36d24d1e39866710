/**
 * Notices that this process was paused. Its sockets and its accept queue may then hold writes whose
 * clients have long given up and gone to another member. A request is read a turn before the
 * disconnect that follows it, so for a while each write waits for that before it is proposed.
 */

import type { Clock } from '../../base/ports.ts'

/** A tick that is this late counts as a pause. Few clients give up sooner. */
const LATE_MS = 200
/**
 * A recovery lasts twice as long as its pause, up to this time. Node accepts one connection in each
 * turn, so a long accept queue takes seconds to drain.
 */
const RECOVERY_MS_MAX = 3000
/** The rest of this turn, one that reads the disconnect, and one that closes the socket. */
const TURNS = 3

export class PauseRecovery {
  readonly #clock: Clock
  readonly #overdueMs: () => number
  #untilMs = -Infinity

  /** `overdueMs` returns how late the next tick is already. */
  constructor(clock: Clock, overdueMs: () => number) {
    this.#clock = clock
    this.#overdueMs = overdueMs
  }

  get isActive(): boolean {
    return this.#clock.nowMs() < this.#untilMs || this.#overdueMs() > LATE_MS
  }

  tick(afterMs: number, lateMs: number): void {
    if (lateMs <= LATE_MS) return
    const recoveryMs = Math.min(2 * (afterMs + lateMs), RECOVERY_MS_MAX)
    this.#untilMs = Math.max(this.#untilMs, this.#clock.nowMs() + recoveryMs)
  }
}

/** Calls back once the disconnects that have already arrived are known. */
export function afterDisconnects(callback: () => void, turns = TURNS): void {
  setImmediate(() => (turns === 1 ? callback() : afterDisconnects(callback, turns - 1)))
}
