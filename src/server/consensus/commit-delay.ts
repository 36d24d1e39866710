/**
 * Decides whether to delay telling followers a new commit index. The next write's entries carry it
 * anyway, which halves the peer messages for one client that writes back to back. But if the next
 * write depends on a follower seeing this one (two programs that answer each other through
 * watches), every delay is wasted, so delays back off exponentially:
 *
 *     wasted         └ wait ┘ now  └ wait ┘ now now  └ wait ┘ now now now now   …
 */

/** The longest delay, and the longest gap between two writes after which another is expected. */
export const COMMIT_DELAY_MS = 2
const PAUSE_WRITES_MAX = 256

export class CommitDelay {
  #writtenMs = -Infinity
  /** The time between the last two writes. */
  #gapMs = Infinity
  /** The number of commits to send at once before a delay is tried again. */
  #pause = 0
  /** The pause after the last wasted delay, or 0 after a useful one. */
  #lastPause = 0

  get isLikely(): boolean {
    return this.#gapMs < COMMIT_DELAY_MS && this.#pause === 0
  }

  onWrite(nowMs: number): void {
    this.#gapMs = nowMs - this.#writtenMs
    this.#writtenMs = nowMs
    if (this.#pause > 0) this.#pause--
  }

  /** The next entries came in time to carry the commit index. */
  onUseful(): void {
    this.#lastPause = 0
  }

  onWasted(): void {
    this.#lastPause = Math.min(Math.max(1, this.#lastPause * 2), PAUSE_WRITES_MAX)
    // Add one, because onWrite counts the next write before it is committed.
    this.#pause = this.#lastPause + 1
  }
}
