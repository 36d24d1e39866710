/**
 * Keeps V8 from running full GCs back to back while large values pass through a small heap.
 *
 * V8 counts new buffers against the heap's limit, and sets that limit in proportion to the heap.
 * With a heap of 15 MB, every 200 puts of 20 kB started a full GC, which took a third of the CPU
 * time. V8's minimum heap size cannot be set at run time, but its growth factor can.
 */

import { getHeapStatistics, setFlagsFromString } from 'node:v8'

/** A larger heap gets enough room from V8's own factor. */
const SMALL_HEAP_BYTES = 128 * 1024 * 1024
/** Fewer full GCs cost too little to spend memory on. An idle process runs up to three in a row. */
const FREQUENT_GCS = 5
const WINDOW_MS = 20_000
const V8_DECIDES = 0

export class HeapGrowth {
  /** The times of the latest full GCs. */
  #gcTimesMs: readonly number[] = []
  readonly #headroomBytes: number

  constructor(headroomBytes: number) {
    this.#headroomBytes = headroomBytes
  }

  /** Returns the value for V8's `--heap-growing-percent`. */
  onFullGc(heapBytes: number, nowMs: number): number {
    const recent = this.#gcTimesMs.filter((ms) => ms > nowMs - WINDOW_MS)
    this.#gcTimesMs = [...recent, nowMs].slice(-FREQUENT_GCS)
    if (this.#gcTimesMs.length < FREQUENT_GCS || heapBytes > SMALL_HEAP_BYTES) return V8_DECIDES
    return Math.round((100 * this.#headroomBytes) / heapBytes)
  }
}

/** Affects the whole process, so an embedded server does not call it. */
export function keepHeapHeadroom(headroomBytes: number): void {
  const growth = new HeapGrowth(headroomBytes)
  let percent = V8_DECIDES
  afterEachFullGc(() => {
    const next = growth.onFullGc(getHeapStatistics().used_heap_size, performance.now())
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
