/** Measures how much more memory this process can take before the kernel or V8 ends it. */

import { getHeapStatistics } from 'node:v8'
import { PROGRAM_BYTES } from '../memory/budget.ts'
import { STEP_SHARE, type MemoryGauge } from '../rpc/account/ledger.ts'
import { blockingCollector, collectIncrementally } from './garbage-pacer.ts'
import { HeapTrimmer } from './heap-trimmer.ts'
import { residentBytes } from './resident-memory.ts'

/** The rest is for the program's code, dirty pages, and the growth between two readings. */
const USABLE_SHARE = 29 / 32
/** V8 aborts a fuller heap once its collections take most of the time. */
const USABLE_HEAP_SHARE = 0.85
/** A connection's memory in the kernel, and at most in Node and OpenSSL. */
const SOCKET_BYTES = { kernel: 4 * 1024, native: 80 * 1024 }
/**
 * The allocator and V8 keep much of what a burst has freed, and reuse it. Some of that counts as free, or
 * a member would stay short of memory after the burst. No more does, because neither can use the other's.
 */
const REUSABLE_SHARE = 1.5 * STEP_SHARE

export function memoryGauge(limitBytes: number, heapLimitBytes: number): MemoryGauge {
  const trimmer = new HeapTrimmer({ nowMs: () => performance.now() }, () =>
    blockingCollector()({ type: 'major', flavor: 'last-resort' }),
  )
  return {
    trim: () => trimmer.trim(),
    collect: collectIncrementally,
    read(connections) {
      const heap = getHeapStatistics()
      trimmer.onSample(heap.total_physical_size)
      const resident = residentBytes()
      const nativeBytes = PROGRAM_BYTES + heap.external_memory + connections * SOCKET_BYTES.native
      const keptBytes = Math.max(
        trimmer.freeBytes,
        resident - nativeBytes - heap.total_physical_size,
      )
      const unusedBytes = limitBytes * USABLE_SHARE - resident - connections * SOCKET_BYTES.kernel
      const freeWith = (bytes: number): number =>
        unusedBytes + Math.min(bytes, limitBytes * REUSABLE_SHARE)
      const freeHeapShare = USABLE_HEAP_SHARE - heap.used_heap_size / heapLimitBytes
      return {
        forClients: Math.min(freeWith(keptBytes), limitBytes * freeHeapShare),
        forKeys: freeWith(trimmer.freeBytes),
      }
    },
  }
}
