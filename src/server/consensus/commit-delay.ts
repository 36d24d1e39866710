/**
 * Decides whether to delay telling followers a new commit index. The next write's entries carry it
 * anyway, which halves the peer messages for one client that writes back to back. But if the next
 * write depends on a follower seeing this one (two programs that answer each other through
 * watches), every delay is wasted, so delays back off.
 *
 * Holding the index back gives three members 14 to 34% more puts.
 */

import { WaitBackoff } from './wait-backoff.ts'

/** The longest delay, and the longest gap between two writes after which another is expected. */
export const COMMIT_DELAY_MS = 2

export class CommitDelay {
  #writtenMs = -Infinity
  /** The time between the last two writes. */
  #gapMs = Infinity
  readonly #backoff = new WaitBackoff()

  get isLikely(): boolean {
    return this.#gapMs < COMMIT_DELAY_MS && this.#backoff.mayWait
  }

  onWrite(nowMs: number): void {
    this.#gapMs = nowMs - this.#writtenMs
    this.#writtenMs = nowMs
    this.#backoff.onWrite()
  }

  /** The next entries came in time to carry the commit index. */
  onUseful(): void {
    this.#backoff.onUseful()
  }

  onWasted(): void {
    this.#backoff.onWasted()
  }
}
