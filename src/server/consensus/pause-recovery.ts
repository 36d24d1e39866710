/**
 * Notices that this process was paused. Its sockets may then hold writes whose clients have long
 * given up and gone to another member. A request is read before the cancellation that follows it,
 * so clients' writes wait for two ticks, and the abandoned ones are never proposed.
 */

const RECOVERY_TICKS = 2

export class PauseRecovery {
  readonly #pauseMs: number
  #tickedMs = Infinity
  #ticksLeft = 0

  /** More than `pauseMs` between two ticks counts as a pause. */
  constructor(pauseMs: number) {
    this.#pauseMs = pauseMs
  }

  /** A further pause does not extend a recovery, so a member that is always late still writes. */
  tick(nowMs: number): void {
    if (this.#ticksLeft > 0) this.#ticksLeft--
    else if (this.isActive(nowMs)) this.#ticksLeft = RECOVERY_TICKS
    this.#tickedMs = nowMs
  }

  isActive(nowMs: number): boolean {
    return this.#ticksLeft > 0 || nowMs - this.#tickedMs > this.#pauseMs
  }
}
