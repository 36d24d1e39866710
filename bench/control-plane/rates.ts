/** The fixed rates at which a cluster is measured, and the highest one that it sustains. */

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

/** Each is about 1.4 times the one before it. */
const RATES = [140, 200, 280, 400, 560, 800, 1100, 1600, 2200, 3200, 4500, 6400]
const LOWER_RATES = [100, 70, 50, 35]
export const P99_LIMIT_MS = 50

function isSustained({ p99Ms, problem }: Verdict): boolean {
  return problem === undefined && p99Ms < P99_LIMIT_MS
}

/** Returns 0 if no step was sustained. */
export function highestRate(steps: readonly Verdict[]): number {
  return Math.max(0, ...steps.filter(isSustained).map(({ rate }) => rate))
}

/**
 * Climbs until two steps in a row fail; one alone may come from a stall of the disk. If the first
 * two fail, it descends until one passes. Returns undefined at the end.
 */
export function nextRate(steps: readonly Verdict[]): number | undefined {
  const haveFailed = (two: readonly Verdict[]): boolean =>
    two.length === 2 && !two.some(isSustained)
  if (haveFailed(steps.slice(0, 2))) {
    return steps.some(isSustained) ? undefined : LOWER_RATES[steps.length - 2]
  }
  return haveFailed(steps.slice(-2)) ? undefined : RATES[steps.length]
}
