/**
 * Keeps garbage within its share of the memory budget. V8 lets 64 MiB of dead buffers and a young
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

import { getHeapStatistics, setFlagsFromString } from 'node:v8'
import { measureMemory, runInNewContext } from 'node:vm'
import { isMainThread } from 'node:worker_threads'
import { TIGHT_BYTES, type MemoryBudget } from '../memory/budget.ts'
import { residentBytes } from './resident-memory.ts'

const MIB = 1024 * 1024
/** Marking takes over a millisecond for each MiB. */
const SMALL_HEAP_BYTES = 48 * MIB
const LARGE_HEAP_BYTES = 128 * MIB
/** Enough for V8's dead buffers, a heap's growth, and LevelDB. */
const SPARE_BYTES = 192 * MIB
/** The bound is at most this share of the memory that the process has left, which clients need too. */
const BOUND = { spareShare: 1 / 8, bytesMin: 3 * MIB }
const GROWING_PERCENT_MIN = 6
/** The pause between two samples is shortest after a change of `bytes`, and doubles after a smaller one. */
const PAUSE = { minMs: 8, maxMs: 1000, bytes: 2 * MIB }
/** A burst could overrun a small bound between samples. So after a change below `bytes`, sample in the next turn. */
const NARROW = { boundBytes: 32 * MIB, bytes: 16 * 1024 }
/** The load is heavy once this much is allocated in each of several periods, unlike at a start. */
const HEAVY = { bytes: 6 * MIB, periodMs: 200, count: 5 }
const RESIDENT_EVERY_MS = 25
const RELEASE = { everyMs: 5000, bytes: 4 * MIB }

export type Collection = 'scavenge' | 'full' | undefined
type Budget = Pick<MemoryBudget, 'garbageBytes' | 'limitBytes'>

export class GarbagePacer {
  /** For V8's `--heap-growing-percent`. With 0, V8 decides. */
  growingPercent = 0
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

  /** `bytes` are those of the heap and of all buffers. Buffers are freed a while after a GC. */
  onSample(bytes: number, heapBytes: number, processBytes: number, nowMs: number): Collection {
    const { garbageBytes, limitBytes } = this.#budget
    const spareBytes = limitBytes - processBytes
    const boundBytes = Math.max(
      Math.min(garbageBytes, spareBytes * BOUND.spareShare),
      BOUND.bytesMin,
    )
    const change = bytes - this.#lastBytes
    this.#lastBytes = bytes
    this.pauseMs = this.#pauseAfter(Math.abs(change), boundBytes)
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
  #collectionAt(bytes: number, distanceBytes: number, worthBytes: number): Collection {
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

/** Paces the calling thread. It sets flags of the whole process, so an embedded server does not call it. */
export function paceGarbageCollection(budget: Budget): void {
  const pacer = new GarbagePacer(budget)
  const gc = blockingCollector()
  let isMarking = false
  let percent = 0
  let resident = { bytes: 0, atMs: -Infinity }
  let countsBuffers = false
  const look = (): void => {
    const { used_heap_size: heapBytes, external_memory: bufferBytes } = getHeapStatistics()
    const nowMs = performance.now()
    if (nowMs - resident.atMs >= RESIDENT_EVERY_MS)
      resident = { bytes: residentBytes(), atMs: nowMs }
    const collection = pacer.onSample(heapBytes + bufferBytes, heapBytes, resident.bytes, nowMs)
    // An immediate without a reference never wakes an idle thread.
    if (pacer.pauseMs === 0) setImmediate(look).unref()
    else setTimeout(look, pacer.pauseMs).unref()
    if (isMainThread && pacer.growingPercent !== percent) {
      percent = pacer.growingPercent
      setFlagsFromString(`--heap-growing-percent=${percent}`)
    }
    if (isMainThread && !countsBuffers && heapBytes >= SMALL_HEAP_BYTES) {
      countsBuffers = true
      countBuffersWithHeap()
    }
    if (collection === undefined) return
    // No client waits for another thread, and marking there would lag behind its buffers.
    if (collection === 'full' && !isMainThread) return gc({ type: 'major' })
    gc({ type: 'minor' })
    if (collection === 'scavenge' || isMarking) return
    isMarking = true
    void collectIncrementally().finally(() => (isMarking = false))
  }
  look()
}

/**
 * Frees the buffers of a burst within seconds, where the pacer would keep them until it reaches its
 * bound. It suits a thread with a small heap, whose full GC takes a few milliseconds.
 */
export function releaseBuffersEarly(): void {
  let floorBytes = Infinity
  setInterval(() => {
    const { external_memory: bytes } = getHeapStatistics()
    const hasGrown = bytes - floorBytes >= RELEASE.bytes
    floorBytes = hasGrown ? bytes : Math.min(floorBytes, bytes)
    if (hasGrown) void collectIncrementally()
  }, RELEASE.everyMs).unref()
}

/**
 * Node 24 starts a full GC for every 64 MiB of buffers, whatever the heap's size, and then marks for
 * some milliseconds with each new buffer. That stalls a heap of a gigabyte for most of a second.
 */
function countBuffersWithHeap(): void {
  if (process.versions.node.startsWith('24.'))
    setFlagsFromString('--external-memory-accounted-in-global-limit')
}

type Collector = (options: { type: 'minor' | 'major'; flavor?: 'last-resort' }) => void

/** Returns V8's `gc`. */
export function blockingCollector(): Collector {
  setFlagsFromString('--expose-gc')
  const gc = runInNewContext('gc') as Collector
  setFlagsFromString('--no-expose-gc')
  return gc
}

/** `gc()` would block for the whole collection. This is Node's only way to start an incremental one. */
export function collectIncrementally(): Promise<unknown> {
  // The warning about an experimental function would end up in the server's log.
  const emitWarning = process.emitWarning.bind(process)
  process.emitWarning = () => undefined
  try {
    return measureMemory({ execution: 'eager' })
  } finally {
    process.emitWarning = emitWarning
  }
}
