/**
 * Measures how often a CPU limit stops this process. The kernel grants a control group its CPU time
 * in periods, usually of 100 ms, and counts the periods in which the group used it up and had to
 * wait.
 */

import { groupFolders, readOrEmpty } from '../../memory/container-limit.ts'

const WINDOW_MS = 30_000
/** The throttled share of fewer periods says little, as in the first seconds of a member. */
const PERIODS_MIN = 50

interface Periods {
  readonly all: number
  readonly throttled: number
}

export class CpuThrottling {
  readonly #read: (path: string) => string
  /** The periods between consecutive samples, oldest first. */
  #recent: (Periods & { readonly atMs: number })[] = []
  #last: (Periods & { readonly group: string | undefined }) | undefined

  constructor(read = readOrEmpty) {
    this.#read = read
  }

  /** The share of the last half minute's periods that were throttled. It is 0 without a limit. */
  get share(): number {
    const { all, throttled } = sumOf(this.#recent)
    return all < PERIODS_MIN ? 0 : throttled / all
  }

  /** Returns whether the process was throttled since the previous sample. */
  sample(nowMs: number): boolean {
    // The limit may be on a parent group, such as a pod's. The process may also have been moved.
    const folders = groupFolders('cpu', this.#read)
    const total = sumOf(folders.map((folder) => periodsIn(this.#read(`${folder}/cpu.stat`))))
    const [group] = folders
    const last = this.#last !== undefined && this.#last.group === group ? this.#last : total
    const throttled = Math.max(0, total.throttled - last.throttled)
    this.#last = { ...total, group }
    this.#recent = this.#recent.filter(({ atMs }) => nowMs - atMs < WINDOW_MS)
    this.#recent.push({ atMs: nowMs, all: Math.max(throttled, total.all - last.all), throttled })
    return throttled > 0
  }
}

function periodsIn(stat: string): Periods {
  const countOf = (pattern: RegExp): number => Number(pattern.exec(stat)?.[1] ?? 0)
  return { all: countOf(/^nr_periods (\d+)/m), throttled: countOf(/^nr_throttled (\d+)/m) }
}

function sumOf(periods: readonly Periods[]): Periods {
  return {
    all: periods.reduce((sum, { all }) => sum + all, 0),
    throttled: periods.reduce((sum, { throttled }) => sum + throttled, 0),
  }
}
