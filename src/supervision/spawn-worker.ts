/**
 * A thread that spawns programs, one at a time, and reports which signal has killed them.
 *
 * Node reports death by a real-time signal as exit code 0, which would make a failed job look
 * successful. So this thread blocks its event loop, which keeps Node from reaping the program,
 * until it has read the real status from /proc.
 */

import { parentPort, workerData } from 'node:worker_threads'
import { reasonOf } from '../base/reason.ts'
import { exitBySignal, spawnProgram, type Launch, type LaunchReport } from './launch.ts'
import { findProcess } from './process-table.ts'

/** The main thread counts SIGCHLD here, because other threads receive no signals. */
const childSignals = workerData as Int32Array

parentPort?.on('message', (launch: Launch) => {
  run(launch).catch((error: unknown) => report({ kind: 'failed', reason: reasonOf(error) }))
})
parentPort?.postMessage('ready')

async function run(launch: Launch): Promise<void> {
  const { pid, exit } = await spawnProgram(launch)
  report({ kind: 'started', pid })
  const killedBy = waitForZombie(pid)
  const reaped = await exit
  report({ kind: 'exited', exit: killedBy > 0 ? exitBySignal(killedBy) : reaped })
}

/** Returns the number of the fatal signal, or 0 if there was none or /proc does not show it. */
function waitForZombie(pid: number): number {
  for (;;) {
    const seen = Atomics.load(childSignals, 0)
    const entry = findProcess(pid)
    if (entry === undefined || entry.hasExited) return entry?.killedBy ?? 0
    Atomics.wait(childSignals, 0, seen)
  }
}

function report(message: LaunchReport): void {
  parentPort?.postMessage(message)
}
