/**
 * Checks a large snapshot's hash on another thread, because that is up to a fifth of a restore's
 * time.
 */

import { once } from 'node:events'
import { availableParallelism } from 'node:os'
import { Worker } from 'node:worker_threads'
import type { SnapshotFile } from './snapshot-file.ts'

/** A smaller file is checked faster than a thread starts. */
export const THREADED_HASH_BYTES = availableParallelism() > 1 ? 64 * 1024 * 1024 : Infinity

/** Resolves as `findHashProblem` returns. If the thread fails, this one does the check. */
export async function hashProblemInThread(file: SnapshotFile): Promise<string | undefined> {
  try {
    // This is the file's name after the build.
    const url = new URL('./hash-worker.js', import.meta.url)
    const resourceLimits = { maxYoungGenerationSizeMb: 1 }
    // By now, the path may name another file.
    const worker = new Worker(url, { workerData: file.descriptor, resourceLimits, execArgv: [] })
    const [problem] = (await once(worker, 'message')) as [string | undefined]
    return problem
  } catch {
    return file.findHashProblem()
  }
}
