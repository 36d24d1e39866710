/**
 * Detects that one client is writing and no other calls arrive. Its entries are then written on the
 * main thread, which saves two thread switches. If the disk hangs during such a write, the member
 * answers nothing (docs/guarantees.md#a-disk-that-hangs).
 */

/** The number of fast writes in a row after which a write may block this thread. */
const STREAK = 16
/** A typical write takes a tenth of this. */
const QUICK_MS = 1

export class LoneWriter {
  /** Counts consecutive fast writes with no other call between them. */
  #streak = 0
  #callCount = 0

  /** Call before each write, with the number of calls from all clients so far. */
  isAlone(callCount: number): boolean {
    if (callCount > this.#callCount + 1) this.#streak = 0
    this.#callCount = callCount
    return this.#streak >= STREAK
  }

  onWritten(tookMs: number): void {
    this.#streak = tookMs < QUICK_MS ? this.#streak + 1 : 0
  }
}
