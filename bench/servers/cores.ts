/**
 * Gives servers their own CPU cores, so that other processes of a benchmark cannot take their time.
 */

import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'

/**
 * Runs `work` with `pids` on one half of the cores. This process, and the threads and processes
 * that it starts, get the other half.
 */
export async function withOwnCores<Result>(
  pids: readonly number[],
  work: () => Promise<Result>,
): Promise<Result> {
  const cores = allowedCores()
  const half = Math.floor(cores.length / 2)
  if (half === 0) throw new Error('this benchmark needs two cores')
  for (const pid of pids) pin(pid, cores.slice(0, half))
  pin(process.pid, cores.slice(half))
  try {
    return await work()
  } finally {
    pin(process.pid, cores)
  }
}

/** Expands a list such as `0-2,5`. */
function allowedCores(): number[] {
  const status = readFileSync('/proc/self/status', 'latin1')
  const [, list = ''] = /^Cpus_allowed_list:\s+(\S+)/m.exec(status) ?? []
  return list.split(',').flatMap((range) => {
    const [first = 0, last = first] = range.split('-').map(Number)
    return Array.from({ length: last - first + 1 }, (_, i) => first + i)
  })
}

function pin(pid: number, cores: readonly number[]): void {
  execFileSync('taskset', ['--all-tasks', '--pid', '--cpu-list', cores.join(), String(pid)])
}
