/** The entry point of the thread that checks a snapshot's hash during its restore. */

import { parentPort, workerData } from 'node:worker_threads'
import { SnapshotFile } from './snapshot-file.ts'

parentPort?.postMessage(new SnapshotFile(workerData as number).findHashProblem())
