/**
 * A learner that wants to vote: it asks the leader for its vote, again and again until it has one. The
 * leader decides whether it has caught up.
 */

import type { Clock } from '../../base/ports.ts'
import { inBackground } from '../job.ts'

export interface OwnPromotionPorts {
  readonly clock: Clock
  readonly isLearner: () => boolean
  /** Resolves when it has an outcome, whatever that is; never rejects. */
  readonly askForVote: () => Promise<void>
}

/** The leader writes a line about each that comes too early. */
const PAUSE_MS = 2000

export class OwnPromotion {
  readonly #ports: OwnPromotionPorts
  #isAsking = false
  #nextMs = 0

  constructor(ports: OwnPromotionPorts) {
    this.#ports = ports
  }

  /** Called at every heartbeat, once the member has caught up with its own log. */
  tick(): void {
    const { clock, isLearner, askForVote } = this.#ports
    if (this.#isAsking || !isLearner() || clock.nowMs() < this.#nextMs) return
    this.#isAsking = true
    const asked = askForVote().then(() => {
      this.#isAsking = false
      this.#nextMs = clock.nowMs() + PAUSE_MS
    })
    inBackground('the promotion of this learner', asked)
  }
}
