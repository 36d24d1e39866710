/**
 * The policy's part that keeps garbage within its share of the budget. V8 lets 64 MiB of dead buffers and a young
 * generation of up to 128 MiB pile up, whatever the container's limit.
 *
 *     floor ───────────────── base ───────────────── bytes in use
 *     after the last full GC   after the last scavenge
 *
 * A distance that reaches half of the bound forces a collection: the right one a scavenge, and the left
 * one a full GC. Below that, V8 decides.
 *
 * V8 starts its own full GC when the heap and its buffers have grown by some percent. A small heap under
 * heavy load gets more, or large values would run full GCs back to back. A large or crowded heap gets less.
 *
 * A forced collection makes V8 finish any marking in one pause, which takes seconds in a heap of a
 * gigabyte. So a large heap gets none, as long as there is memory to spare. In a small container it always gets them,
 * because glibc keeps the memory that dead buffers once took, and keys cannot use it later.
 *
 * Without forced collections, a member full of keys is killed. Without the faster growth, a 20 kB
 * put takes a fifth more CPU time.
 * Collecting before the bound would save no memory, and cost 6% of the CPU time at a light load.
 */

import { TIGHT_BYTES, type MemoryBudget } from './budget.ts'
import type { Collection, MemorySample } from './sample.ts'

const MIB = 1024 * 1024
/** Marking takes over a millisecond for each MiB, so a larger heap would pause for more than a heartbeat. */
const LARGE_HEAP_BYTES = 128 * MIB
/** Enough for V8's dead buffers, a heap's growth, and LevelDB. */
const SPARE_BYTES = 192 * MIB
/** The bound is at most this share of the memory that the process has left, which clients need too. */
const BOUND = { spareShare: 1 / 8, bytesMin: 3 * MIB }
/** Two steps of the policy. With less, full collections would run back to back. */
const GROWING_PERCENT_MIN = 6
/** The pause between two samples is shortest after a change of `bytes`, and doubles after a smaller one. */
const PAUSE = { minMs: 8, maxMs: 1000, bytes: 2 * MIB }
/** A burst could overrun a small bound between samples. So after a change below `bytes`, sample in the next turn. */
const NARROW = { boundBytes: 32 * MIB, bytes: 16 * 1024 }
/** The load is heavy once this much is allocated in each of several periods, unlike at a start. */
const HEAVY = { bytes: 6 * MIB, periodMs: 200, count: 5 }

type Budget = Pick<MemoryBudget, 'garbageBytes' | 'limitBytes'>

export class GarbagePacing {
  /** For V8's `--heap-growing-percent`. With 0, V8 decides. */
  growingPercent = 0
  /** Whether V8 should compact its heap. That saves a sixth of it with long keys, and lengthens full collections. */
  compacts = false
  /** The time until the next sample, or 0 for the next turn. */
  pauseMs = PAUSE.minMs
  readonly #budget: Budget
  #lastBytes = 0
  #floorBytes = Infinity
  #baseBytes = Infinity
  #period = { bytes: 0, sinceMs: 0 }
  #heavyPeriods = 0

  constructor(budget: Budget) {
    this.#budget = budget
  }

  /** Buffers are freed a while after a collection. */
  collectionFor({
    heapBytes,
    bufferBytes,
    residentBytes,
    nowMs,
  }: MemorySample): Collection | undefined {
    const bytes = heapBytes + bufferBytes
    const { garbageBytes, limitBytes } = this.#budget
    const spareBytes = limitBytes - residentBytes
    const boundBytes = Math.max(
      Math.min(garbageBytes, spareBytes * BOUND.spareShare),
      BOUND.bytesMin,
    )
    const change = bytes - this.#lastBytes
    this.#lastBytes = bytes
    this.pauseMs = this.#pauseAfter(Math.abs(change), boundBytes)
    this.compacts = heapBytes >= spareBytes / (this.compacts ? 2 : 1)
    if (heapBytes >= Math.min(LARGE_HEAP_BYTES, spareBytes)) {
      const share = Math.min(boundBytes / 2 / LARGE_HEAP_BYTES, spareBytes / 4 / heapBytes)
      this.growingPercent = Math.max(Math.floor(100 * share), GROWING_PERCENT_MIN)
    } else if (this.#hasBeenHeavy(Math.max(0, change), nowMs)) {
      this.growingPercent = 100 * Math.floor(boundBytes / heapBytes)
    }
    const hasSpare = limitBytes > TIGHT_BYTES && spareBytes >= SPARE_BYTES
    if (heapBytes >= LARGE_HEAP_BYTES && hasSpare) return undefined
    return this.#collectionAt(bytes, boundBytes / 2, Math.min(heapBytes, spareBytes) / 8)
  }

  #pauseAfter(changeBytes: number, boundBytes: number): number {
    if (boundBytes < NARROW.boundBytes) return changeBytes < NARROW.bytes ? 0 : PAUSE.minMs
    if (changeBytes >= PAUSE.bytes) return PAUSE.minMs
    return Math.min(Math.max(2 * this.pauseMs, PAUSE.minMs), PAUSE.maxMs)
  }

  /** A full GC takes time in proportion to the heap, so it also waits for `worthBytes` of old garbage. */
  #collectionAt(bytes: number, distanceBytes: number, worthBytes: number): Collection | undefined {
    this.#floorBytes = Math.min(this.#floorBytes, bytes)
    this.#baseBytes = Math.min(this.#baseBytes, bytes)
    if (bytes - this.#baseBytes < distanceBytes) return undefined
    const oldBytes = this.#baseBytes - this.#floorBytes
    this.#baseBytes = bytes
    if (oldBytes < Math.max(distanceBytes, worthBytes)) return 'scavenge'
    this.#floorBytes = bytes
    return 'full'
  }

  /** Returns true at the end of each period, from the first heavy load on. */
  #hasBeenHeavy(allocatedBytes: number, nowMs: number): boolean {
    this.#period.bytes += allocatedBytes
    if (nowMs - this.#period.sinceMs < HEAVY.periodMs) return false
    this.#heavyPeriods = this.#period.bytes >= HEAVY.bytes ? this.#heavyPeriods + 1 : 0
    this.#period = { bytes: 0, sinceMs: nowMs }
    return this.#heavyPeriods >= HEAVY.count || this.growingPercent > 0
  }
}
