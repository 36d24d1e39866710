/** Reads the process's memory without its mapped files, which the kernel can reclaim. */

import { openSync, readSync } from 'node:fs'
import { getHeapStatistics } from 'node:v8'
import { PROGRAM_BYTES } from '../memory/budget.ts'

/** Page tables count toward a container's limit, and V8's scattered pages need 4% of their size. */
const SIZES = /RssAnon:\s*(\d+) kB(?:.*?VmPTE:\s*(\d+) kB)?/s
const STATUS = Buffer.alloc(4096)
/** It stays open, because clients may use up the file descriptors. Null if there is no such file. */
let statusFile: number | null | undefined

/** Only Linux tells mapped files apart. Elsewhere, the heap and the buffers give an estimate. */
export function residentBytes(): number {
  if (statusFile === undefined) statusFile = openStatus()
  const length = statusFile === null ? 0 : readSync(statusFile, STATUS, 0, STATUS.length, 0)
  const [, ownKib, tablesKib = 0] = SIZES.exec(STATUS.toString('latin1', 0, length)) ?? []
  if (ownKib !== undefined) return (Number(ownKib) + Number(tablesKib)) * 1024
  const heap = getHeapStatistics()
  return PROGRAM_BYTES + heap.total_physical_size + heap.external_memory
}

function openStatus(): number | null {
  try {
    return openSync('/proc/self/status', 'r')
  } catch {
    return null
  }
}
