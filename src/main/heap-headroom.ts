/**
 * Keeps V8 from running full GCs back to back while large values pass through a small heap.
 *
 * V8 counts new buffers against the heap's limit, and sets that limit in proportion to the heap.
 * With a heap of 15 MB, every 200 puts of 20 kB started a full GC, which took a third of the CPU
 * time. V8's minimum heap size cannot be set at run time, but its growth factor can.
 */

import { getHeapStatistics, setFlagsFromString } from 'node:v8'

/** V8 starts a full GC after 64 MiB of new buffers in any case, so much more would not help. */
const HEADROOM_BYTES = 96 * 1024 * 1024
/** A larger heap gets enough room from V8's own factor. */
const SMALL_HEAP_BYTES = 128 * 1024 * 1024
/** Full GCs that are further apart cost too little to spend memory on. */
const FREQUENT_MS = 3000
const V8_DECIDES = 0

/** Returns the value for V8's `--heap-growing-percent` after a full GC. */
export function growingPercent(heapBytes: number, sinceLastGcMs: number): number {
  if (sinceLastGcMs > FREQUENT_MS || heapBytes > SMALL_HEAP_BYTES) return V8_DECIDES
  return Math.round((100 * HEADROOM_BYTES) / heapBytes)
}

/** Affects the whole process, so an embedded server does not call it. */
export function keepHeapHeadroom(): void {
  let lastGcMs = -Infinity
  let percent = V8_DECIDES
  afterEachFullGc(() => {
    const nowMs = performance.now()
    const next = growingPercent(getHeapStatistics().used_heap_size, nowMs - lastGcMs)
    lastGcMs = nowMs
    if (next !== percent) setFlagsFromString(`--heap-growing-percent=${next}`)
    percent = next
  })
}

/** Only a full GC finalizes objects. A PerformanceObserver would also run for every minor GC. */
const finalizers = new FinalizationRegistry<() => void>((listener) => {
  afterEachFullGc(listener)
  listener()
})

function afterEachFullGc(listener: () => void): void {
  finalizers.register({}, listener)
}
