/** The worker thread that hashes and verifies passwords. */

import { getPriority, setPriority } from 'node:os'
import { parentPort } from 'node:worker_threads'

import { compareSync, hashSync } from 'bcryptjs'
import { assert } from '../../../base/assert.ts'
import type { PasswordTask } from './password-threads.ts'

/** Gives the threads that serve clients priority when CPUs are scarce. */
const NICENESS = 10

assert(parentPort !== null, 'this file runs in a worker thread')
const port = parentPort
// Only on Linux does 0 mean this thread, and not the process. Only root may lower its niceness.
if (process.platform === 'linux' && getPriority(0) < NICENESS) setPriority(0, NICENESS)
port.on('message', (task: PasswordTask) => {
  port.postMessage(
    task.type === 'hash'
      ? hashSync(task.password, task.cost)
      : compareSync(task.password, task.hash),
  )
})
