/**
 * The settings of glibc's allocator and V8's heap, which they read only when a process starts. The
 * launcher (deploy/archive/quorate) sets them beforehand. Without it, the server relaunches itself.
 */

import { setFlagsFromString } from 'node:v8'
import { heapBytesForKeys, heapFlagFor, type MemoryBudget } from '../config/memory-budget.ts'

export type Environment = Readonly<Record<string, string | undefined>>
type Budget = Pick<MemoryBudget, 'totalBytes' | 'keyBytes'>

const MIB = 1024 * 1024
const HEAP_FLAG = /--max[-_](old[-_]space|heap)[-_]size/
const TIGHT_BYTES = 512 * MIB

/** A member with a tight budget gives up some speed for memory. */
export function isTight({ totalBytes }: Pick<Budget, 'totalBytes'>): boolean {
  return totalBytes < TIGHT_BYTES
}

/** Returns the variables that the process lacks. The user's own stay, but the launcher's `presets` may change. */
export function missingSettings(
  env: Environment,
  presets: Environment,
  nodeFlags: readonly string[],
  budget: Budget,
  heapBytes: number,
): Record<string, string> {
  // By default each of some twenty threads keeps what it has freed, and so do large buffers.
  const allocator = {
    MALLOC_ARENA_MAX: '1',
    MALLOC_MMAP_THRESHOLD_: String(isTight(budget) ? MIB / 16 : 2 * MIB),
    MALLOC_TRIM_THRESHOLD_: String(isTight(budget) ? MIB / 8 : 8 * MIB),
  }
  const missing = Object.fromEntries(
    Object.entries(allocator).filter(([name, value]) => !(name in env) && presets[name] !== value),
  )
  const { NODE_OPTIONS = '' } = env
  const isHeapChosen = HEAP_FLAG.test([NODE_OPTIONS, ...nodeFlags].join())
  if (isHeapChosen || heapBytesForKeys(budget.keyBytes) <= heapBytes) return missing
  return { ...missing, NODE_OPTIONS: `${NODE_OPTIONS} ${heapFlagFor(budget.keyBytes)}`.trim() }
}

/** Node 24's TurboFan takes up to 10 MiB for one function. Maglev still optimizes the code. */
export function spareCompilerMemory(budget: Budget): void {
  const major = Number(process.versions.node.split('.')[0])
  if (major >= 24 && isTight(budget)) setFlagsFromString('--no-turbofan')
}
