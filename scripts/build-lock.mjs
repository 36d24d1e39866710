/** Lets one process at a time build into a folder. The lock file holds that process's pid. */

import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'

const POLL_MS = 100
const TIMEOUT_MS = 5 * 60_000

/** Runs `work` under the lock. Returns false, without running it, if the wait times out. */
export function withLock(lock, work, timeoutMs = TIMEOUT_MS) {
  mkdirSync(dirname(lock), { recursive: true })
  for (let waitedMs = 0; !tryLock(lock); waitedMs += POLL_MS) {
    if (waitedMs >= timeoutMs) return false
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, POLL_MS)
  }
  try {
    work()
    return true
  } finally {
    rmSync(lock, { force: true })
  }
}

function tryLock(lock) {
  if (isAbandoned(lock)) rmSync(lock, { force: true })
  try {
    writeFileSync(lock, String(process.pid), { flag: 'wx' })
    return true
  } catch (error) {
    if (error.code === 'EEXIST') return false
    throw error
  }
}

function isAbandoned(lock) {
  try {
    process.kill(JSON.parse(readFileSync(lock, 'utf8')), 0)
    return false
  } catch (error) {
    return error.code === 'ESRCH'
  }
}
