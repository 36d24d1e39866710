/**
 * Paces the retries to a leader that has refused proposals. A leader without room would otherwise
 * get all held bytes, and refuse them, on every tick.
 */

import { NO_MEMBER, type MemberId } from '../../raft/types.ts'

const FIRST_RETRY_BYTES = 1024 * 1024

export class RetryBudget {
  /** The member that last refused proposals. No other member is limited. */
  #refuser = NO_MEMBER
  #bytes = Infinity

  onRefused(by: MemberId): void {
    this.#refuser = by
    this.#bytes = FIRST_RETRY_BYTES
  }

  /** Returns the bytes that this retry may send to `target`. Each retry doubles the budget. */
  take(target: MemberId): number {
    const bytes = target === this.#refuser ? this.#bytes : Infinity
    this.#bytes *= 2
    return bytes
  }
}
