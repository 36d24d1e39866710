/** The number of open file descriptors, and its limit. */

import { spawnSync } from 'node:child_process'
import { readdirSync, readFileSync, statSync } from 'node:fs'
import type { Registry } from 'prom-client'
import { registerGauge } from './plain-metric.ts'

let inheritedLimit: number | undefined

/** Returns Infinity if the system does not report a limit. */
export function openFilesLimit(limitsFile = '/proc/self/limits'): number {
  try {
    const limits = readFileSync(limitsFile, 'utf8')
    const soft = /^Max open files\s+(\d+)/m.exec(limits)?.[1]
    return soft === undefined ? Infinity : Number(soft)
  } catch {
    // macOS has no /proc, but a shell inherits the limit. Windows has neither.
    inheritedLimit ??= Number(spawnSync('/bin/sh', ['-c', 'ulimit -n']).stdout) || Infinity
    return inheritedLimit
  }
}

/** Call it after prom-client has registered its own metrics. */
export function registerOpenFiles(registry: Registry): void {
  registerGauge(registry, 'os_fd_limit', 'The file descriptor limit.', openFilesLimit)
  registerGauge(registry, 'os_fd_used', 'The number of used file descriptors.', () =>
    openFilesCount(),
  )
  // prom-client lists the descriptors at every scrape.
  const standard = 'process_open_fds'
  if (registry.getSingleMetric(standard) === undefined) return
  registry.removeSingleMetric(standard)
  registerGauge(registry, standard, 'Number of open file descriptors.', () => openFilesCount())
}

/**
 * A large store has thousands of open tables, and listing them takes milliseconds. Since Linux 6.2,
 * the size of the folder is their number.
 */
export function openFilesCount(stat: (path: string) => { size: number } = statSync): number {
  try {
    const { size } = stat('/proc/self/fd')
    if (size > 0) return size
    // Listing the folder opens one more.
    return readdirSync('/proc/self/fd').length - 1
  } catch {
    return 0
  }
}
