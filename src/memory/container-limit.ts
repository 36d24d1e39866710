/**
 * Finds the memory limit of this process in Linux's control groups. `process.constrainedMemory` reads
 * only the process's own group, and also reports soft limits and `ulimit -d`.
 */

import { readFileSync } from 'node:fs'
import { posix } from 'node:path'

const ROOT = '/sys/fs/cgroup'
const INHERITED = /^hierarchical_memory_limit (\d+)$/m

/** Returns the lowest limit of the process's group and those above it, or Infinity. */
export function containerLimitBytes(read = readOrEmpty): number {
  const groups = [...read('/proc/self/cgroup').matchAll(/^\d+:([^:]*):(\/.*)$/gm)]
  const pathOf = (controller: string): string | undefined =>
    groups.find(([, names = '']) => names.split(',').includes(controller))?.[2]
  const version1 = pathOf('memory')
  const [root, files] =
    version1 === undefined
      ? [ROOT, ['memory.max', 'memory.high']]
      : [`${ROOT}/memory`, ['memory.limit_in_bytes']]
  let least = Infinity
  // A container may see its own group at the root, and none of the folders that its path names.
  for (let path = version1 ?? pathOf('') ?? '/'; ; path = posix.dirname(path)) {
    for (const file of files) {
      least = Math.min(least, Number(read(posix.join(root, path, file))) || Infinity)
    }
    // Only version 1 reports the limits of parents that the container cannot see.
    const [, inherited] = INHERITED.exec(read(posix.join(root, path, 'memory.stat'))) ?? []
    least = Math.min(least, Number(inherited) || Infinity)
    if (path === '/') return least
  }
}

function readOrEmpty(path: string): string {
  try {
    return readFileSync(path, 'latin1')
  } catch {
    return ''
  }
}
