/**
 * Collects garbage in proportion to the work. V8 lets 64 MiB of dead buffers and a young generation of
 * up to 128 MiB pile up however slowly they grow, and the allocator then keeps that memory for good.
 *
 *     floor ───────────────── base ───────────────── bytes in use
 *     after the last full GC   after the last scavenge
 *
 * Either distance starts a collection once it is worth the time, or at once at half of the bound.
 * Under heavy load V8's own collections come first, so this costs no throughput.
 */

import { getHeapStatistics, setFlagsFromString } from 'node:v8'
import { measureMemory, runInNewContext } from 'node:vm'

const MIB = 1024 * 1024
const YOUNG = { bytes: 3 * MIB, intervalMs: 200 }
const OLD = { bytes: 6 * MIB, intervalMs: 2000 }
/** A full GC takes time in proportion to the heap, so it waits for this share of it in garbage. */
const OLD_SHARE = 1 / 2
const LOOK_MS = 4

export type Collection = 'scavenge' | 'full' | undefined

export class GarbagePacer {
  readonly #halfBytes: number
  #floor = { bytes: Infinity, atMs: 0 }
  #base = { bytes: Infinity, atMs: 0 }

  constructor(garbageBytes: number) {
    this.#halfBytes = garbageBytes / 2
  }

  /** `bytes` are those of the heap and of all buffers. Buffers are freed a while after a GC. */
  onLook(bytes: number, heapBytes: number, nowMs: number): Collection {
    const [floor, base] = [this.#floor, this.#base]
    floor.bytes = Math.min(floor.bytes, bytes)
    base.bytes = Math.min(base.bytes, bytes)
    const oldBytes = base.bytes - floor.bytes
    const youngBytes = bytes - base.bytes
    const isOldDue =
      oldBytes >= Math.max(OLD.bytes, heapBytes * OLD_SHARE) && nowMs - floor.atMs >= OLD.intervalMs
    const isYoungDue = youngBytes >= YOUNG.bytes && nowMs - base.atMs >= YOUNG.intervalMs
    if (!isYoungDue && youngBytes < this.#halfBytes) return undefined
    this.#base = { bytes, atMs: nowMs }
    if (!isOldDue && oldBytes < Math.max(this.#halfBytes, heapBytes / 8)) return 'scavenge'
    this.#floor = { bytes, atMs: nowMs }
    return 'full'
  }
}

/** Affects the whole process, so an embedded server does not call it. */
export function paceGarbageCollection(garbageBytes: number): void {
  const pacer = new GarbagePacer(garbageBytes)
  const scavenge = scavenger()
  let nextMs = 0
  let isMarking = false
  const look = (): void => {
    // An immediate without a reference runs in the next turn, and never causes one.
    setImmediate(look).unref()
    const nowMs = performance.now()
    if (nowMs < nextMs) return
    nextMs = nowMs + LOOK_MS
    const { used_heap_size: heapBytes, external_memory: bufferBytes } = getHeapStatistics()
    const collection = pacer.onLook(heapBytes + bufferBytes, heapBytes, nowMs)
    if (collection === undefined) return
    scavenge()
    if (collection === 'scavenge' || isMarking) return
    isMarking = true
    void collectIncrementally().finally(() => (isMarking = false))
  }
  look()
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
