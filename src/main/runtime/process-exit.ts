/**
 * Makes sure that the process ends. `process.exit` waits for every thread, and so forever if one
 * hangs in a system call, such as a read from a dead NFS server or the lookup of a name.
 */

import { constants } from 'node:os'
import { hasHungThread } from './hung-threads.ts'

/**
 * How long a blocked system call may delay the exit. Exiting by a signal loses the exit code, so
 * that path waits longer. `execve` preserves the code.
 */
const GRACE_MS = { withSignal: 3000, withCode: 100 }
const STOP_SIGNALS = ['SIGTERM', 'SIGINT'] as const

/** Node has it from 22.15 on. */
const { execve } = process as { execve?: (file: string, args: string[], env: object) => never }

/** A thread that works on a file system which may hang. */
export interface ExposedThread {
  readonly ended: Promise<unknown>
  /** May block for a few seconds. */
  isStuck(): boolean
}

const threads = new Set<ExposedThread>()

export function addExposedThread(thread: ExposedThread): void {
  threads.add(thread)
  void thread.ended.then(() => threads.delete(thread))
}

export async function exposedThreadsEnded(): Promise<void> {
  await Promise.all([...threads].map(({ ended }) => ended))
}

/** Installs an exit handler that terminates the process even if one of its threads hangs. */
export function guardExit(): void {
  process.on('exit', (code) => {
    if (execve !== undefined && process.platform === 'linux') {
      if (isStuck() || hasHungThread(GRACE_MS.withCode)) replaceProcess(code)
    } else if (isStuck()) killProcess(code)
    else if (isLookingUp()) restoreSignals()
    else if (hasHungThread(GRACE_MS.withSignal)) killProcess(code)
  })
  if (process.pid === 1) for (const signal of STOP_SIGNALS) process.on(signal, exitByDefault)
}

/** The kernel gives the first process of a container no default action for a signal. */
function exitByDefault(signal: NodeJS.Signals): void {
  if (process.listenerCount(signal) === 1) process.exit(128 + constants.signals[signal])
}

function isStuck(): boolean {
  return [...threads].some((thread) => thread.isStuck())
}

/** The resolver gives up by itself, so the process keeps its exit code by waiting for it. */
function isLookingUp(): boolean {
  return process.getActiveResourcesInfo().includes('GetAddrInfoReqWrap')
}

/** Starting another program in this process ends all other threads. */
function replaceProcess(code: number): void {
  const env = { ...process.env, NODE_OPTIONS: '' }
  execve?.('/proc/self/exe', [process.execPath, '-e', `process.exit(${code})`], env)
}

/**
 * Restores the default action of the stop signals. Listeners cannot run during an exit, so a signal
 * that still had one would be ignored.
 */
function restoreSignals(): void {
  for (const signal of STOP_SIGNALS) process.removeAllListeners(signal)
}

function killProcess(code: number): void {
  restoreSignals()
  // systemd counts SIGTERM as a clean exit, and SIGKILL as a failure.
  process.kill(process.pid, code === 0 ? 'SIGTERM' : 'SIGKILL')
  // The kernel drops both if this is the first process of a container, but not a crash.
  if (process.pid === 1) process.abort()
}
