/**
 * Decides whether the next write to a slow disk waits for the clients of the previous one.
 *
 * Clients that write back to back split into two groups: one group's entries arrive while the
 * other's are being synced, so every put waits for two syncs. A short wait merges the groups:
 *
 *     without   | a b      | c d      | a b      | c d      |
 *     with      | a b      |·| c d a b  |·| c d a b  |·| c d a b  |
 *
 * The wait ends as soon as the expected entries are there, so a single client never waits. Only a
 * single voter uses it: the members of a cluster sync out of step, so waiting merges nothing there.
 */

import { WaitBackoff } from './wait-backoff.ts'

/** Clients need about half of this to send their next write, and timers are no finer. */
const SLOW_MS = 2
const DELAY_MS_MAX = 10
/** A larger write is slow because of its size, and merging would only make the next one slower. */
const SMALL_BYTES = 128 * 1024

export interface FinishedWrite {
  readonly startMs: number
  readonly endMs: number
  readonly entries: number
  readonly bytes: number
}

export class WriteDelay {
  readonly #backoff = new WaitBackoff()
  #lastTookMs = 0
  /** The number of entries that end the wait, or 0 if there is no wait. */
  #expected = 0
  #untilMs = 0

  /** `queued` entries arrived during the write. */
  onWritten({ startMs, endMs, entries, bytes }: FinishedWrite, queued: number): void {
    // One slow write does not make a slow disk.
    const syncMs = Math.min(endMs - startMs, this.#lastTookMs)
    this.#lastTookMs = endMs - startMs
    this.#backoff.onWrite()
    const isWorthIt = syncMs >= SLOW_MS && bytes <= SMALL_BYTES && this.#backoff.mayWait
    this.#expected = isWorthIt ? entries + queued : 0
    this.#untilMs = endMs + Math.min(syncMs / 2, DELAY_MS_MAX)
  }

  /** Returns how much longer the `queued` entries should wait, or 0 to write them now. */
  remainingMs(queued: number, nowMs: number): number {
    if (this.#expected === 0 || queued === 0) return 0
    if (queued >= this.#expected) this.#backoff.onUseful()
    else if (nowMs < this.#untilMs) return this.#untilMs - nowMs
    else this.#backoff.onWasted()
    this.#expected = 0
    return 0
  }
}
