/** Turns the output of one of etcd's tests into results, with the list of excuses applied. */

import { goResults } from '../go-tests.ts'
import type { Result } from '../proof.ts'

export interface Excuse {
  readonly reason: string
  /** Matches the output of a test that fails for this reason. */
  readonly sign: RegExp
  /** Tests or subtests, as Go prints them. Each name includes the subtests below it. */
  readonly tests: readonly string[]
}

function isWithin(name: string, entry: string): boolean {
  return name === entry || name.startsWith(`${entry}/`)
}

/** Returns the innermost subtests, and any parent that failed by itself. */
export function judge(test: string, output: string, excuses: readonly Excuse[]): Result[] {
  const all = goResults(output)
  if (all.length === 0) return [{ name: test, verdict: 'failed', detail: 'it did not start' }]
  const own = all.filter(({ name, verdict }) => {
    const below = all.filter((other) => other.name.startsWith(`${name}/`))
    return !below.some((other) => verdict !== 'failed' || other.verdict === 'failed')
  })
  return own.map((result) => {
    if (result.verdict !== 'failed') return result
    const excuse = excuses.find(
      ({ tests, sign }) => tests.some((entry) => isWithin(result.name, entry)) && sign.test(output),
    )
    return excuse === undefined ? result : { ...result, verdict: 'excused', detail: excuse.reason }
  })
}

/** Fails each entry that excused nothing, because it could hide a later regression. */
export function unusedEntries(excuses: readonly Excuse[], results: readonly Result[]): Result[] {
  const excused = results.filter(({ verdict }) => verdict === 'excused')
  return excuses
    .flatMap(({ tests }) => tests)
    .filter((entry) => !excused.some(({ name }) => isWithin(name, entry)))
    .map((name) => ({
      name,
      verdict: 'failed',
      detail: 'it is listed, but did not fail for that reason',
    }))
}
