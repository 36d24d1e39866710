/**
 * Finds threads of this process that hang in a system call. It finds none without Linux's /proc.
 */

import { readdirSync, readFileSync } from 'node:fs'

const POLL_MS = 10
const RUNNING = '0'
/** The kernel's names for where an idle thread waits. */
const IDLE_WAIT = /futex|epoll|ep_poll|nanosleep|io_[sw]q/
/** Node's first threads do no I/O. They show how a kernel with other names reports an idle one. */
const FIRST_THREADS = 3

/** Whether a thread stays in a call for all of `ms`. Blocks for that long if one does. */
export function hasHungThread(ms: number): boolean {
  const endMs = performance.now() + ms
  const idle = new Set([RUNNING])
  for (let suspects = threadIds(), first = suspects.slice(0, FIRST_THREADS); ;) {
    for (const id of first) idle.add(waitOf(id))
    suspects = suspects.filter((id) => {
      const wait = waitOf(id)
      return !idle.has(wait) && !IDLE_WAIT.test(wait)
    })
    if (suspects.length === 0 || performance.now() >= endMs) return suspects.length > 0
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, POLL_MS)
  }
}

/** In the order of their creation, unless the ids have wrapped around. */
function threadIds(): string[] {
  try {
    // Node sorts the names as text.
    return readdirSync('/proc/self/task').toSorted((a, b) => Number(a) - Number(b))
  } catch {
    return []
  }
}

function waitOf(id: string): string {
  try {
    return readFileSync(`/proc/self/task/${id}/wchan`, 'latin1')
  } catch {
    return RUNNING
  }
}
