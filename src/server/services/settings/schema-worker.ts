/** The worker thread that checks values against schemas. */

import { parentPort } from 'node:worker_threads'
import { checkValues, type CheckTask } from './value-check.ts'

parentPort?.on('message', (task: CheckTask) => parentPort?.postMessage(checkValues(task)))
// The time limit of the first task starts here, after the libraries have loaded.
parentPort?.postMessage('ready')
