/**
 * Picks the failures of an outage that are worth a report: the first, and each new cause after it.
 * For example, a server that has stopped may come back with a certificate that the client rejects.
 */

import { reasonOf } from '../../base/reason.ts'
import { isStaleLogin } from './retry-policy.ts'

/** A restart or an election passes through several causes, but is over by then. */
const BRIEF_MS = 3000
const CAUSES_MAX = 100

export class OutageCauses {
  readonly #reported = new Set<string>()
  #startMs = 0
  #failures = 0

  /** Makes the next failure start a new outage. */
  reset(): void {
    this.#reported.clear()
    this.#failures = 0
  }

  /** Returns true at most once for each cause. */
  isNew(error: unknown): boolean {
    // A login that expires is no outage, unless the next attempt fails too.
    if (this.#failures++ === 0 && isStaleLogin(error)) return false
    // Ports and durations differ between attempts.
    const cause = reasonOf(error).replaceAll(/\d+/g, '')
    const { size } = this.#reported
    if (size === 0) this.#startMs = performance.now()
    else if (performance.now() - this.#startMs < BRIEF_MS) return false
    if (size >= CAUSES_MAX || this.#reported.has(cause)) return false
    this.#reported.add(cause)
    return true
  }
}
