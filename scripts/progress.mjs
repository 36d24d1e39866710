/**
 * The thread behind `withProgress` in setup.mjs. It writes to the file descriptor directly, because
 * the main thread is blocked.
 */

import { writeSync } from 'node:fs'
import { workerData } from 'node:worker_threads'

const { text, intervalMs, isOver } = workerData
for (
  let ms = intervalMs;
  Atomics.wait(isOver, 0, 0, intervalMs) === 'timed-out';
  ms += intervalMs
) {
  writeSync(2, `quorate: still ${text}, ${ms / 1000} s so far\n`)
}
