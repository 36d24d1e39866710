/**
 * Makes glibc return freed memory to the kernel. By itself it returns only the top of its heap, so
 * the memory of a thousand closed connections would stay in the process, where V8 cannot use it.
 */

import { createRequire } from 'node:module'

type Trim = (keptBytes: number) => number
type Koffi = { load(library: string): { func(prototype: string): Trim } }

let mallocTrim: Trim | undefined

/** The first call loads the package `koffi`, so a member with memory to spare never pays for it. */
export function trimAllocator(): void {
  if (process.platform !== 'linux') return
  try {
    const koffi = createRequire(import.meta.url)('koffi') as Koffi
    mallocTrim ??= koffi.load('libc.so.6').func('int malloc_trim(size_t)')
    mallocTrim(0)
  } catch {
    // The optional package or glibc is missing, or only a file descriptor. The next call tries again.
  }
}
