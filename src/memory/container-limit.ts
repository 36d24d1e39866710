/**
 * Finds the memory limit of this process in Linux's control groups. `process.constrainedMemory` reads
 * only the process's own group, and also reports soft limits and `ulimit -d`.
 */

import { readFileSync } from 'node:fs'
import { posix } from 'node:path'

const INHERITED = /^hierarchical_memory_limit (\d+)$/m

/** The file in which the kernel counts a group's socket buffers. The pattern captures the bytes. */
export interface SocketCounter {
  readonly path: string
  readonly pattern: RegExp
}

const VERSIONS = {
  1: {
    root: '/sys/fs/cgroup/memory',
    limits: ['memory.limit_in_bytes'],
    sockets: { path: 'memory.kmem.tcp.usage_in_bytes', pattern: /^(\d+)/ },
  },
  2: {
    root: '/sys/fs/cgroup',
    limits: ['memory.max', 'memory.high'],
    sockets: { path: 'memory.stat', pattern: /^sock (\d+)$/m },
  },
}

/** Returns the lowest limit of the process's group and those above it, or Infinity. */
export function containerLimitBytes(read = readOrEmpty): number {
  const { limits, folders } = ownGroups(read)
  const found = folders.flatMap((folder) => [
    ...limits.map((file) => read(posix.join(folder, file))),
    // Only version 1 reports the limits of parents that the container cannot see.
    INHERITED.exec(read(posix.join(folder, 'memory.stat')))?.[1],
  ])
  return Math.min(...found.map((text) => Number(text) || Infinity))
}

/** Returns the counter of the process's own group, if it has one. */
export function socketCounter(read = readOrEmpty): SocketCounter | undefined {
  const { sockets, folders } = ownGroups(read)
  return folders
    .map((folder) => ({ ...sockets, path: posix.join(folder, sockets.path) }))
    .find(({ path, pattern }) => pattern.test(read(path)))
}

/** Lists the folders upward. A container may see its own group at the root, and none of the others. */
function ownGroups(read: typeof readOrEmpty) {
  const groups = [...read('/proc/self/cgroup').matchAll(/^\d+:([^:]*):(\/.*)$/gm)]
  const pathOf = (controller: string): string | undefined =>
    groups.find(([, names = '']) => names.split(',').includes(controller))?.[2]
  const version = VERSIONS[pathOf('memory') === undefined ? 2 : 1]
  const upward = (path: string): string[] =>
    path === '/' ? [path] : [path, ...upward(posix.dirname(path))]
  const paths = upward(pathOf('memory') ?? pathOf('') ?? '/')
  return { ...version, folders: paths.map((path) => posix.join(version.root, path)) }
}

function readOrEmpty(path: string): string {
  try {
    return readFileSync(path, 'latin1')
  } catch {
    return ''
  }
}
