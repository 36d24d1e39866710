/**
 * Makes glibc return freed memory to the kernel. By itself it returns only the top of its heap, so
 * the memory of a thousand closed connections would stay in the process, where V8 cannot use it.
 */

import { createRequire } from 'node:module'

interface Koffi {
  load(library: string): { func(prototype: string): (keptBytes: number) => number }
}

let mallocTrim: ((keptBytes: number) => number) | undefined

/**
 * Returns false without glibc, or without the optional package `koffi`. The first call loads that
 * package, so a member that always has memory to spare never pays for it.
 */
export function trimAllocator(): boolean {
  if (process.platform !== 'linux') return false
  try {
    mallocTrim ??= (createRequire(import.meta.url)('koffi') as Koffi)
      .load('libc.so.6')
      .func('int malloc_trim(size_t)')
  } catch {
    // The next call tries again, because the process may only have lacked a file descriptor.
    return false
  }
  mallocTrim(0)
  return true
}
