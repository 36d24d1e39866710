/**
 * Lets a learner promote itself: it keeps asking the leader until it is a voter. The leader decides
 * whether it has caught up.
 */

import type { Clock } from '../../base/ports.ts'
import { inBackground } from '../job.ts'

export interface OwnPromotionPorts {
  readonly clock: Clock
  readonly isLearner: () => boolean
  /** Resolves on success and on failure; never rejects. */
  readonly requestPromotion: () => Promise<void>
}

/** The leader logs every request that comes too early, so retries are slow. */
const PAUSE_MS = 2000

export class OwnPromotion {
  readonly #ports: OwnPromotionPorts
  #isAsking = false
  #nextMs = 0

  constructor(ports: OwnPromotionPorts) {
    this.#ports = ports
  }

  /** Runs on every heartbeat, once the member has replayed its own log. */
  tick(): void {
    const { clock, isLearner, requestPromotion } = this.#ports
    if (this.#isAsking || !isLearner() || clock.nowMs() < this.#nextMs) return
    this.#isAsking = true
    const asked = requestPromotion().then(() => {
      this.#isAsking = false
      this.#nextMs = clock.nowMs() + PAUSE_MS
    })
    inBackground('learner promotion', asked)
  }
}
