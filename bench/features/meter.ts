/** Measures what running processes spend on one job, to the nanosecond, from Linux's /proc. */

import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'

export interface Cost {
  readonly cpuMs: number
  /** The peak resident size. */
  readonly peakBytes: number
}

/** A server is at rest while it uses less than this share of a core. */
const REST_SHARE = 0.2
const REST_LIMIT_MS = 60_000
/** Writing this to clear_refs resets a process's peak resident size. */
const RESET_PEAK = '5'

/** Returns a function that gives the cost since this call. The peak is the first process's. */
export function meterServers(pids: readonly number[]): () => Cost {
  writeFileSync(`/proc/${pids[0]}/clear_refs`, RESET_PEAK)
  const before = threadTimes(pids)
  return () => ({ cpuMs: spentSince(before, pids), peakBytes: peakBytesOf(pids[0]!) })
}

/** Returns the CPU time of a process's main thread so far. */
export function mainThreadMs(pid: number): number {
  return parseInt(readFileSync(`/proc/${pid}/schedstat`, 'latin1')) / 1e6
}

export function meterSelf(): () => Cost {
  writeFileSync('/proc/self/clear_refs', RESET_PEAK)
  const before = process.cpuUsage()
  return () => {
    const { user, system } = process.cpuUsage(before)
    return { cpuMs: (user + system) / 1000, peakBytes: peakBytesOf(process.pid) }
  }
}

/** Resolves once the servers have rested for `windowMs`, so that a job pays for work it leaves. */
export async function untilAtRest(pids: readonly number[], windowMs: number): Promise<void> {
  const deadlineMs = performance.now() + REST_LIMIT_MS
  while (performance.now() < deadlineMs) {
    const before = threadTimes(pids)
    await sleep(windowMs)
    // Linux updates the time of a running thread only at its next tick.
    if (!pids.some(isRunning) && spentSince(before, pids) < windowMs * REST_SHARE) return
  }
  throw new Error(`the server is still busy after ${REST_LIMIT_MS / 1000} s`)
}

function isRunning(pid: number): boolean {
  const stat = readFileSync(`/proc/${pid}/stat`, 'latin1')
  return stat.includes(') R ')
}

/** Compares thread by thread, because one that exits takes its time out of the sum. */
function spentSince(before: ReadonlyMap<string, number>, pids: readonly number[]): number {
  let nanos = 0
  for (const [thread, time] of threadTimes(pids)) nanos += time - (before.get(thread) ?? 0)
  return nanos / 1e6
}

function threadTimes(pids: readonly number[]): Map<string, number> {
  const times = new Map<string, number>()
  for (const pid of pids) {
    for (const thread of readdirSync(`/proc/${pid}/task`)) {
      try {
        times.set(thread, parseInt(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'latin1')))
      } catch (error) {
        const hasExited = ['ENOENT', 'ESRCH'].includes((error as NodeJS.ErrnoException).code ?? '')
        if (!hasExited) throw error
      }
    }
  }
  return times
}

function peakBytesOf(pid: number): number {
  return (
    Number(/^VmHWM:\s+(\d+) kB/m.exec(readFileSync(`/proc/${pid}/status`, 'latin1'))![1]) * 1024
  )
}
