/**
 * Backs off exponentially from a speculative wait that does not pay:
 *
 *     wasted         └ wait ┘ now  └ wait ┘ now now  └ wait ┘ now now now now   …
 */

const PAUSE_WRITES_MAX = 256

export class WaitBackoff {
  /** The number of writes until a wait is tried again. */
  #pause = 0
  /** The pause after the last wasted wait, or 0 after a useful one. */
  #lastPause = 0

  get mayWait(): boolean {
    return this.#pause === 0
  }

  onWrite(): void {
    if (this.#pause > 0) this.#pause--
  }

  onUseful(): void {
    this.#lastPause = 0
  }

  onWasted(): void {
    this.#lastPause = Math.min(Math.max(1, this.#lastPause * 2), PAUSE_WRITES_MAX)
    // Add one, because `onWrite` counts the next write before its wait is decided.
    this.#pause = this.#lastPause + 1
  }
}
