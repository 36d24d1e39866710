/** Starts a program as a child of this process, in this process's group. */

import { once } from 'node:events'
import { Worker } from 'node:worker_threads'
import { ignoresHangUp } from './hang-up.ts'
import { followReports, spawnProgram, type Launch, type StartedProgram } from './launch.ts'

export interface ProgramOptions {
  /** Added to the program's environment. */
  readonly variables?: Readonly<Record<string, string>>
  /** As in etcdctl, a program gets no input by default. */
  readonly hasInput?: boolean
}

/** Counts SIGCHLD for the threads of spawn-worker.ts. */
const childSignals = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT))
/** Threads are reused, because `watch` starts a program for every event. */
const idleThreads: Worker[] = []

export function launchOf(command: readonly string[], options: ProgramOptions): Launch {
  const { variables, hasInput = false } = options
  const env = { ...process.env, ...variables }
  return { command, env, hasInput, ignoresHangUp: ignoresHangUp() }
}

/** Runs a program and forwards no signals to it. Returns the exit code as a shell reports it. */
export async function runProgram(
  command: readonly string[],
  variables: Readonly<Record<string, string>>,
): Promise<number> {
  const { exit } = await startProgram(launchOf(command, { variables }))
  return (await exit).code
}

/** Rejects if the program cannot start. */
export async function startProgram(launch: Launch): Promise<StartedProgram> {
  if (process.platform !== 'linux') return spawnProgram(launch)
  // A program can run without the thread, which only serves to detect real-time signals.
  const thread = idleThreads.pop() ?? (await startThread().catch(() => undefined))
  return thread === undefined ? spawnProgram(launch) : startOnThread(thread, launch)
}

async function startThread(): Promise<Worker> {
  // This is the file's name after the build.
  const url = new URL('./spawn-worker.js', import.meta.url)
  // Connecting the thread's output to ours would make the program's pipes non-blocking.
  const options = { workerData: childSignals, env: {}, execArgv: [], stdout: true, stderr: true }
  const resourceLimits = { maxYoungGenerationSizeMb: 1, codeRangeSizeMb: 16 }
  const thread = new Worker(url, { ...options, resourceLimits })
  await once(thread, 'message')
  return thread
}

function startOnThread(thread: Worker, launch: Launch): Promise<StartedProgram> {
  const wake = (): void => {
    Atomics.add(childSignals, 0, 1)
    Atomics.notify(childSignals, 0)
  }
  const release = (): void => {
    process.off('SIGCHLD', wake)
    thread.removeAllListeners('message').unref()
    idleThreads.push(thread)
  }
  process.on('SIGCHLD', wake)
  thread.ref()
  thread.postMessage(launch)
  const started = followReports((onReport) => thread.on('message', onReport))
  started.then(({ exit }) => exit).then(release, release)
  return started
}
