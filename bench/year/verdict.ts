/** The rows of a run's table. */

import { reasonOf } from '../../src/base/reason.ts'
import { table } from '../report/table.ts'

export interface Check {
  readonly name: string
  readonly outcome: 'ok' | 'FAILED' | 'NOT RUN'
  readonly evidence: string
}

const FAULTS_SHOWN = 3

/**
 * Passes only without faults, and only if `observations` shows that there was something to judge.
 */
export function judged(
  name: string,
  faults: readonly string[],
  observations: number,
  evidence: string,
): Check {
  if (faults.length === 0) return { name, outcome: observations > 0 ? 'ok' : 'NOT RUN', evidence }
  const more = faults.length > FAULTS_SHOWN ? [`${faults.length - FAULTS_SHOWN} more`] : []
  return {
    name,
    outcome: 'FAILED',
    evidence: [...faults.slice(0, FAULTS_SHOWN), ...more].join('; '),
  }
}

export function notRun(name: string, reason: string): Check {
  return { name, outcome: 'NOT RUN', evidence: reason }
}

/** Reports a check that throws as not run. */
export async function attempted(
  name: string,
  check: (name: string) => Promise<Check>,
): Promise<Check> {
  try {
    return await check(name)
  } catch (error) {
    return notRun(name, briefReason(error))
  }
}

export function briefReason(error: unknown): string {
  return reasonOf(error).split('\n')[0]!
}

export function hasPassed(checks: readonly Check[]): boolean {
  return checks.length > 0 && checks.every(({ outcome }) => outcome === 'ok')
}

export function checksTable(checks: readonly Check[]): string {
  const rows = checks.map(({ name, outcome, evidence }) => [name, outcome, evidence])
  return table(['check', 'result', 'evidence'], rows, { names: 3 })
}
