/** The verdict on a run: the checkers' findings and any other problems. */

import type { History } from '../sim/check/history.ts'
import { judge, type Judgement } from '../sim/check/judge.ts'
import { searchLinearization } from '../sim/check/search.ts'
import type { Fault } from './ports.ts'

export interface RunJudgement {
  readonly checked: Judgement
  /** For example, a process that exited by itself, or a cluster that did not recover. */
  readonly problems: readonly string[]
  /** The number of acknowledged writes that were lost. */
  readonly lost: number
  readonly tookMs: number
  /**
   * The run passed with a complete revision order. A negative control must be caught instead.
   */
  readonly isGood: boolean
}

export interface RunJudgeOptions {
  /** The time at which the cluster had recovered, or 0 if it never did. */
  readonly wellAt: number
  readonly mustBeCaught?: Fault['mustBeCaught']
}

/**
 * The members and the recorder share one machine's clock, so this covers only scheduling delays.
 */
const CLOCK_RATE_ERROR = 0.01
const LEASE_LATE_MS = 4000
/** The search gives up after this many configurations, and only the revision order counts then. */
const SEARCH_MOST = 5000

export function judgeRun(
  history: History,
  problems: readonly string[],
  { wellAt, mustBeCaught }: RunJudgeOptions,
): RunJudgement {
  const startedAt = performance.now()
  const options = {
    converged: problems.length === 0 && history.finals.length > 0,
    requireWriteLog: true,
    leases: {
      clockRateError: CLOCK_RATE_ERROR,
      ...(wellAt > 0 && { lateMs: LEASE_LATE_MS, healthyFrom: wellAt }),
    },
  }
  const ordered = judge(history, { ...options, search: 'none' })
  const isWhole = ordered.type === 'correct' && options.converged
  const checked = isWhole ? searched(history, ordered) : ordered
  const lost = checked.violations.filter(({ kind }) => kind === 'lost-write').length
  const isClean = ordered.type === 'correct' && checked.type !== 'violated' && problems.length === 0
  const isCaught =
    mustBeCaught === 'lost-write'
      ? lost > 0
      : mustBeCaught?.every((pattern) => problems.some((problem) => pattern.test(problem)))
  return {
    checked,
    problems,
    lost,
    tookMs: performance.now() - startedAt,
    isGood: isCaught ?? isClean,
  }
}

/** Rechecks a history that passed the revision order, with the search that ignores revisions. */
function searched(history: History, ordered: Judgement): Judgement {
  const search = searchLinearization(history, { maxVisited: SEARCH_MOST, converged: true })
  switch (search.type) {
    case 'linearizable':
      return { ...ordered, search }
    case 'violated':
      return { ...ordered, type: 'violated', violations: [search.violation], search }
    case 'unknown': {
      const sentence = `the search gave up after ${search.visited} configurations`
      return { ...ordered, type: 'unknown', unknowns: [sentence], search }
    }
  }
}
