/**
 * Detects a running etcd by the lock that it holds on its database. Node has no flock(2), so the
 * program `flock` tries the lock. /proc/locks would not do: it hides the locks of other PID
 * namespaces, such as that of another container on the same volume.
 */

import { spawnSync } from 'node:child_process'
import { closeSync, openSync } from 'node:fs'

const TIMEOUT_MS = 30_000

/** `unknown`: the program is missing, or has failed. */
export function lockOf(path: string): 'held' | 'free' | 'unknown' {
  const file = openSync(path, 'r')
  try {
    // util-linux and BusyBox both exit with 1 and print nothing when the lock is held.
    const { status, stderr } = spawnSync('flock', ['-s', '-n', '3'], {
      stdio: ['ignore', 'ignore', 'pipe', file],
      timeout: TIMEOUT_MS,
    })
    if (status === 0) return 'free'
    return status === 1 && stderr.length === 0 ? 'held' : 'unknown'
  } finally {
    closeSync(file)
  }
}
