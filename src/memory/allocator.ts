/**
 * Makes glibc return freed memory to the kernel. By itself it returns only the top of its heap, so
 * the memory of a thousand closed connections would stay in the process, where V8 cannot use it.
 */

import { createRequire } from 'node:module'

type Trim = (keptBytes: number) => number
type Koffi = { load(library: string): { func(prototype: string): Trim } }

let mallocTrim: Trim | undefined

/**
 * Calls glibc's `malloc_trim`. The package `koffi` is loaded on the first call, so a member that
 * never trims does not spend memory on it.
 */
export function trimAllocator(): void {
  if (process.platform !== 'linux') return
  try {
    const koffi = createRequire(import.meta.url)('koffi') as Koffi
    mallocTrim ??= koffi.load('libc.so.6').func('int malloc_trim(size_t)')
    mallocTrim(0)
  } catch {
    // Either koffi (an optional package) or glibc is missing, or the process has run out of file
    // descriptors. The next call tries again.
  }
}
