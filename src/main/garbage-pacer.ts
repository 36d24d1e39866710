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
 * V8 also counts new buffers against a limit in proportion to the heap, so with large values a small
 * heap would run full GCs back to back. Under heavy load, that limit is raised to the bound.
 *
 * A forced collection makes V8 finish any marking in one pause, which takes seconds in a heap of a
 * gigabyte. So a large heap gets only that limit.
 */

import { getHeapStatistics, setFlagsFromString } from 'node:v8'
import { measureMemory, runInNewContext } from 'node:vm'
import { isMainThread } from 'node:worker_threads'
import type { MemoryBudget } from '../config/memory-budget.ts'
import { isTight } from './memory-settings.ts'

const MIB = 1024 * 1024
/** Marking takes over a millisecond for each MiB. */
const SMALL_HEAP_BYTES = 48 * MIB
const LARGE_HEAP_BYTES = 128 * MIB
const GROWING_PERCENT_MIN = 12
/** The pause between two looks is shortest after a change of `bytes`, and doubles after a smaller one. */
const PAUSE = { minMs: 8, maxMs: 1000, bytes: 2 * MIB }
/** A tight budget cannot wait for a burst to be noticed, so a smaller change gets a look in the next turn. */
const TIGHT_PAUSE_BYTES = 16 * 1024
/** The load is heavy once this much is allocated in each of several periods, unlike at a start. */
const HEAVY = { bytes: 6 * MIB, periodMs: 200, count: 5 }

export type Collection = 'scavenge' | 'full' | undefined

export class GarbagePacer {
  /** For V8's `--heap-growing-percent`. With 0, V8 decides. */
  growingPercent = 0
  /** The time until the next look. */
  pauseMs = PAUSE.minMs
  readonly #halfBytes: number
  #lastBytes = 0
  #floorBytes = Infinity
  #baseBytes = Infinity
  #period = { bytes: 0, sinceMs: 0 }
  #heavyPeriods = 0

  constructor(garbageBytes: number) {
    this.#halfBytes = garbageBytes / 2
  }

  /** `bytes` are those of the heap and of all buffers. Buffers are freed a while after a GC. */
  onLook(bytes: number, heapBytes: number, nowMs: number): Collection {
    const change = bytes - this.#lastBytes
    this.#lastBytes = bytes
    this.pauseMs =
      Math.abs(change) < PAUSE.bytes ? Math.min(2 * this.pauseMs, PAUSE.maxMs) : PAUSE.minMs
    if (heapBytes >= LARGE_HEAP_BYTES) {
      const percent = Math.floor((100 * this.#halfBytes) / LARGE_HEAP_BYTES)
      this.growingPercent = Math.max(percent, GROWING_PERCENT_MIN)
      return undefined
    }
    if (this.#hasBeenHeavy(Math.max(0, change), nowMs))
      this.growingPercent = 100 * Math.floor((2 * this.#halfBytes) / heapBytes)
    this.#floorBytes = Math.min(this.#floorBytes, bytes)
    this.#baseBytes = Math.min(this.#baseBytes, bytes)
    if (bytes - this.#baseBytes < this.#halfBytes) return undefined
    const oldBytes = this.#baseBytes - this.#floorBytes
    this.#baseBytes = bytes
    if (oldBytes < Math.max(this.#halfBytes, heapBytes / 8)) return 'scavenge'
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
export function paceGarbageCollection(budget: MemoryBudget): void {
  const pacer = new GarbagePacer(budget.garbageBytes)
  const scavenge = scavenger()
  let lastBytes = 0
  let isMarking = false
  let percent = 0
  let countsBuffers = false
  const look = (): void => {
    const { used_heap_size: heapBytes, external_memory: bufferBytes } = getHeapStatistics()
    const bytes = heapBytes + bufferBytes
    // An immediate without a reference runs in the next turn, and never wakes an idle thread.
    if (isTight(budget) && Math.abs(bytes - lastBytes) < TIGHT_PAUSE_BYTES)
      return void setImmediate(look).unref()
    lastBytes = bytes
    const collection = pacer.onLook(bytes, heapBytes, performance.now())
    setTimeout(look, isTight(budget) ? PAUSE.minMs : pacer.pauseMs).unref()
    if (isMainThread && pacer.growingPercent !== percent) {
      percent = pacer.growingPercent
      setFlagsFromString(`--heap-growing-percent=${percent}`)
    }
    if (isMainThread && !countsBuffers && heapBytes >= SMALL_HEAP_BYTES) {
      countsBuffers = true
      countBuffersWithHeap()
    }
    if (collection === undefined) return
    scavenge()
    if (collection === 'scavenge' || isMarking) return
    isMarking = true
    void collectIncrementally().finally(() => (isMarking = false))
  }
  look()
}

/**
 * Node 24 starts a full GC for every 64 MiB of buffers, whatever the heap's size, and then marks for
 * some milliseconds with each new buffer. That stalls a heap of a gigabyte for most of a second.
 */
function countBuffersWithHeap(): void {
  if (process.versions.node.startsWith('24.'))
    setFlagsFromString('--external-memory-accounted-in-global-limit')
}

function scavenger(): () => void {
  setFlagsFromString('--expose-gc')
  const gc = runInNewContext('gc') as (options: { type: 'minor' }) => void
  setFlagsFromString('--no-expose-gc')
  return () => gc({ type: 'minor' })
}

/** `gc()` would block for the whole collection. This is Node's only way to start an incremental one. */
function collectIncrementally(): Promise<unknown> {
  // The warning about an experimental function would end up in the server's log.
  const emitWarning = process.emitWarning.bind(process)
  process.emitWarning = () => undefined
  try {
    return measureMemory({ execution: 'eager' })
  } finally {
    process.emitWarning = emitWarning
  }
}
