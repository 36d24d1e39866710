/** The worker thread that hashes and verifies passwords. */

import { parentPort } from 'node:worker_threads'

import { compareSync, hashSync } from 'bcryptjs'
import { assert } from '../../../base/assert.ts'
import type { PasswordTask } from './password-threads.ts'

assert(parentPort !== null, 'this file runs in a worker thread')
const port = parentPort
port.on('message', (task: PasswordTask) => {
  port.postMessage(
    task.type === 'hash'
      ? hashSync(task.password, task.cost)
      : compareSync(task.password, task.hash),
  )
})
