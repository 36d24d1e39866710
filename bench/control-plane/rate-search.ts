/** Searches for the highest rate that a cluster sustains, one measured step at a time. */

export interface Step {
  /** Writes per second. The other calls are in proportion. */
  readonly rate: number
  readonly p50Ms: number
  readonly p99Ms: number
  /** The CPU time of all members per second. */
  readonly cores: number
  readonly rssBytes: number
  /** Set if a call failed, or the step ended early because too many were waiting. */
  readonly problem: string | undefined
}

type Verdict = Pick<Step, 'rate' | 'p99Ms' | 'problem'>

/** Every search starts here, so this step compares the servers under the same load. */
export const FIRST_RATE = 200
export const P99_LIMIT_MS = 50

function isSustained({ p99Ms, problem }: Verdict): boolean {
  return problem === undefined && p99Ms < P99_LIMIT_MS
}

/** Returns 0 if no step was sustained. */
export function highestRate(steps: readonly Verdict[]): number {
  return Math.max(0, ...steps.filter(isSustained).map(({ rate }) => rate))
}

/**
 * Doubles the rate until it has failed twice, and then bisects. One stall of the disk can fail a
 * step, so a single failure does not bound the search.
 */
export function nextRate(steps: readonly Verdict[]): number {
  if (steps.length === 0) return FIRST_RATE
  const low = highestRate(steps)
  const failed = steps.map(({ rate }) => rate).filter((rate) => rate > low)
  if (failed.length === 0) return 2 * low
  const high = Math.min(...failed)
  if (failed.length === 1) return high
  return Math.ceil(low === 0 ? high / 2 : Math.sqrt(low * high))
}
