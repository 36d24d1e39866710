/**
 * Collects garbage in proportion to the work. V8 lets 64 MiB of dead buffers and a young generation of
 * up to 128 MiB pile up however slowly they grow, and the allocator then keeps that memory for good.
 *
 *     floor ───────────────── base ───────────────── bytes in use
 *     after the last full GC   after the last scavenge
 *
 * Either distance starts a collection once it is worth the time, or at once at half of the bound.
 *
 * V8 also counts new buffers against a limit in proportion to the heap, so with large values a small
 * heap would run full GCs back to back. Under heavy load, that limit is raised to the bound.
 *
 * A forced collection makes V8 finish any marking in one pause, which takes seconds in a heap of a
 * gigabyte. So above SMALL_HEAP_BYTES only the bound forces one, and above LARGE_HEAP_BYTES nothing does.
 */

import { getHeapStatistics, setFlagsFromString } from 'node:v8'
import { measureMemory, runInNewContext } from 'node:vm'
import { isMainThread } from 'node:worker_threads'

const MIB = 1024 * 1024
const YOUNG = { bytes: 3 * MIB, intervalMs: 200 }
/** A scavenge that the bound does not force waits this many times as long as the last one took. */
const SCAVENGE_WAIT = 100
const OLD = { bytes: 6 * MIB, intervalMs: 2000 }
/** A full GC takes time in proportion to the heap, so it waits for this share of it in garbage. */
const OLD_SHARE = 1 / 2
/** Marking takes over a millisecond for each MiB. */
const SMALL_HEAP_BYTES = 48 * MIB
const LARGE_HEAP_BYTES = 128 * MIB
const GROWING_PERCENT_MIN = 12
/** The pause between two looks while the thread is busy, which is once it has allocated BUSY_BYTES. */
const LOOK_MS = 8
const BUSY_BYTES = 16 * 1024
/** The load is heavy once this much is allocated before several scavenges in a row, unlike at a start. */
const HEAVY = { bytes: 6 * MIB, count: 5 }

export type Collection = 'scavenge' | 'full' | undefined

export class GarbagePacer {
  /** For V8's `--heap-growing-percent`. With 0, V8 decides. */
  growingPercent = 0
  /** The duration of the last scavenge, which grows with the number of requests in flight. */
  scavengeMs = 0
  readonly #halfBytes: number
  #heavyCount = 0
  #floor = { bytes: Infinity, atMs: 0 }
  #base = { bytes: Infinity, atMs: 0 }

  constructor(garbageBytes: number) {
    this.#halfBytes = garbageBytes / 2
  }

  /** `bytes` are those of the heap and of all buffers. Buffers are freed a while after a GC. */
  onLook(bytes: number, heapBytes: number, nowMs: number): Collection {
    if (heapBytes >= LARGE_HEAP_BYTES) {
      const percent = Math.floor((100 * this.#halfBytes) / LARGE_HEAP_BYTES)
      this.growingPercent = Math.max(percent, GROWING_PERCENT_MIN)
      return undefined
    }
    const [floor, base] = [this.#floor, this.#base]
    floor.bytes = Math.min(floor.bytes, bytes)
    base.bytes = Math.min(base.bytes, bytes)
    const oldBytes = base.bytes - floor.bytes
    const youngBytes = bytes - base.bytes
    const isOldDue =
      oldBytes >= Math.max(OLD.bytes, heapBytes * OLD_SHARE) && nowMs - floor.atMs >= OLD.intervalMs
    const waitMs = Math.max(YOUNG.intervalMs, SCAVENGE_WAIT * this.scavengeMs)
    const isYoungDue = youngBytes >= YOUNG.bytes && nowMs - base.atMs >= waitMs
    const isWanted = isYoungDue && heapBytes < SMALL_HEAP_BYTES
    if (!isWanted && youngBytes < this.#halfBytes) return undefined
    this.#base = { bytes, atMs: nowMs }
    this.#heavyCount = youngBytes >= HEAVY.bytes ? this.#heavyCount + 1 : 0
    if (this.#heavyCount >= HEAVY.count || this.growingPercent > 0)
      this.growingPercent = 100 * Math.floor((2 * this.#halfBytes) / heapBytes)
    if (!isOldDue && oldBytes < Math.max(this.#halfBytes, heapBytes / 8)) return 'scavenge'
    this.#floor = { bytes, atMs: nowMs }
    return 'full'
  }
}

/** Paces the calling thread. It sets flags of the whole process, so an embedded server does not call it. */
export function paceGarbageCollection(garbageBytes: number): void {
  const pacer = new GarbagePacer(garbageBytes)
  const scavenge = scavenger()
  let lastBytes = 0
  let isMarking = false
  let percent = 0
  let countsBuffers = false
  const look = (): void => {
    const { used_heap_size: heapBytes, external_memory: bufferBytes } = getHeapStatistics()
    const bytes = heapBytes + bufferBytes
    // An immediate without a reference runs in the next turn, and never wakes an idle thread.
    if (Math.abs(bytes - lastBytes) < BUSY_BYTES) return void setImmediate(look).unref()
    lastBytes = bytes
    setTimeout(look, LOOK_MS).unref()
    const nowMs = performance.now()
    const collection = pacer.onLook(bytes, heapBytes, nowMs)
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
    pacer.scavengeMs = performance.now() - nowMs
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
