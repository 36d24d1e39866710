/**
 * Returns the heap's free pages to the system. Node 24 keeps them through every ordinary collection,
 * so a member would stay short of memory after a leak has ended, and disconnect one client after another.
 * The only collection that frees them on request blocks the thread, so it runs rarely.
 */

import type { Clock } from '../base/ports.ts'

/** It takes up to 5 ms for each MiB. A larger heap waits until V8 finds the process idle. */
const HEAP_BYTES_MAX = 128 * 1024 * 1024
/** The free pages must be worth the pause. */
const FREE_SHARE_MIN = 1 / 4
const TIME_SHARE_MAX = 1 / 50

export class HeapTrimmer {
  readonly #clock: Clock
  readonly #release: () => void
  #bytes = 0
  #peakBytes = 0
  #nextMs = -Infinity

  constructor(clock: Clock, release: () => void) {
    this.#clock = clock
    this.#release = release
  }

  /** V8 leaves the free pages out of the heap's size, so they show only as a drop from its peak. */
  get freeBytes(): number {
    return Math.max(0, this.#peakBytes - this.#bytes)
  }

  onSample(heapBytes: number): void {
    this.#bytes = heapBytes
    this.#peakBytes = Math.max(this.#peakBytes, heapBytes)
  }

  trim(): void {
    const startMs = this.#clock.nowMs()
    const isWorthIt = this.freeBytes > this.#bytes * FREE_SHARE_MIN
    if (!isWorthIt || this.#bytes > HEAP_BYTES_MAX || startMs < this.#nextMs) return
    this.#release()
    this.#peakBytes = 0
    this.#nextMs = startMs + (this.#clock.nowMs() - startMs) / TIME_SHARE_MAX
  }
}
