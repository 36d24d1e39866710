/** Sends a delayed commit index after a short timeout, unless new entries carry it first. */

import type { RawNode } from '../../raft/raw-node.ts'
import { COMMIT_DELAY_MS, type CommitDelay } from './commit-delay.ts'

export class CommitTimer {
  readonly #raw: RawNode
  readonly #delay: CommitDelay
  readonly #onSent: () => void
  /** Runs while a new commit index is being held back from followers. */
  #timer: NodeJS.Timeout | undefined

  constructor(raw: RawNode, delay: CommitDelay, onSent: () => void) {
    this.#raw = raw
    this.#delay = delay
    this.#onSent = onSent
  }

  /** Runs after each Ready. */
  update(): void {
    if (this.#raw.hasDelayedCommit) {
      this.#timer ??= setTimeout(() => {
        this.#timer = undefined
        this.#delay.onWasted()
        this.#raw.sendDelayedCommit()
        this.#onSent()
      }, COMMIT_DELAY_MS)
    } else if (this.#timer !== undefined) {
      clearTimeout(this.#timer)
      this.#timer = undefined
      this.#delay.onUseful()
    }
  }

  stop(): void {
    clearTimeout(this.#timer)
  }
}
