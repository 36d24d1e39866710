/** The number of open file descriptors, and its limit. */

import { readdirSync, readFileSync } from 'node:fs'
import type { Registry } from 'prom-client'
import { registerGauge } from './plain-metric.ts'

/** Returns Infinity if the system does not report a limit. */
export function openFilesLimit(): number {
  try {
    const limits = readFileSync('/proc/self/limits', 'utf8')
    const soft = /^Max open files\s+(\d+)/m.exec(limits)?.[1]
    return soft === undefined ? Infinity : Number(soft)
  } catch {
    return Infinity
  }
}

export function registerOpenFiles(registry: Registry): void {
  registerGauge(registry, 'os_fd_limit', 'The file descriptor limit.', openFilesLimit)
  registerGauge(registry, 'os_fd_used', 'The number of used file descriptors.', usedCount)
}

function usedCount(): number {
  try {
    // Listing the folder opens one more.
    return readdirSync('/proc/self/fd').length - 1
  } catch {
    return 0
  }
}
