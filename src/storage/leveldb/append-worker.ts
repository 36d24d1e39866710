/** The entry point of the thread that writes the Raft log (page-writer.ts). */

import { parentPort, workerData } from 'node:worker_threads'

import { ASKED, DONE, LogPageMemory } from './page-write.ts'

const memory = new LogPageMemory(workerData as SharedArrayBuffer)
const { counts } = memory
parentPort?.postMessage('ready')
// A failed write becomes the thread's error event.
for (let done = 0; ; done = (done + 1) | 0) {
  while (Atomics.load(counts, ASKED) === done) Atomics.wait(counts, ASKED, done)
  memory.writeSync(memory.load())
  Atomics.add(counts, DONE, 1)
  Atomics.notify(counts, DONE)
}
