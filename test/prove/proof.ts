/** A proof runs another project's checker on this server. Each of its parts yields results. */

import type { Found } from '../support/programs/programs.ts'

/**
 * `undecided`: the checker reached no verdict. `skipped`: it did not run. `excused`: it failed for
 * a listed reason that is not a fault of this server. None of the three counts as passed.
 */
export const VERDICTS = ['passed', 'failed', 'undecided', 'skipped', 'excused'] as const
export type Verdict = (typeof VERDICTS)[number]

export interface Result {
  /** A test, a seed or a planted bug. */
  readonly name: string
  readonly verdict: Verdict
  readonly detail?: string
}

export interface Options {
  /** The number of runs or schedules. */
  readonly count: number
  /** The first seed. */
  readonly from: number
  /** Selects tests or planted bugs by name. */
  readonly only: RegExp | undefined
  /** An empty folder for logs and reports. It is kept until the part runs again. */
  readonly folder: string
}

export interface Part {
  readonly name: string
  readonly about: string
  /** The default of `--count`. */
  readonly count?: number
  /** The share of results that must pass, for planted bugs. Other parts allow no failure. */
  readonly share?: number
  readonly run: (options: Options) => AsyncIterable<Result>
}

export interface Proof {
  readonly name: string
  readonly needs: () => readonly Found[]
  readonly parts: readonly Part[]
}

const DECIDED_SHARE_MIN = 0.9

/** A checker that skips everything, or that rarely reaches a verdict, proves nothing. */
export function holds({ share }: Pick<Part, 'share'>, verdicts: readonly Verdict[]): boolean {
  const countOf = (wanted: Verdict): number => verdicts.filter((one) => one === wanted).length
  const passed = countOf('passed')
  if (passed === 0) return false
  if (share !== undefined) return passed >= share * verdicts.length
  return countOf('failed') === 0 && passed / (passed + countOf('undecided')) >= DECIDED_SHARE_MIN
}

/** For example "198 passed, 2 undecided". */
export function tally(verdicts: readonly Verdict[]): string {
  const counts = VERDICTS.flatMap((verdict) => {
    const count = verdicts.filter((other) => other === verdict).length
    return count === 0 ? [] : [`${count} ${verdict}`]
  })
  return counts.length === 0 ? 'no results' : counts.join(', ')
}
