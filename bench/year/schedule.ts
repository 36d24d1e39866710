/** Runs the steps at their times, and makes a row for each. */

import { setTimeout as sleep } from 'node:timers/promises'
import { untilEventually } from '../../test/support/until.ts'
import { fixed } from '../report/table.ts'
import type { Ledger } from './ledger.ts'
import type { Period } from './level-verdict.ts'
import type { Stage, Step } from './steps.ts'
import { judged, notRun, briefReason, type Check } from './verdict.ts'

/** QuorateLeaderChanges counts the elections of this long a time. */
const ELECTIONS_COUNT_MS = 15 * 60_000

export interface Course {
  readonly checks: readonly Check[]
  /** From the last restart to the end. It is empty if a step has failed. */
  readonly steady: Period
}

/** A late step delays the next ones. A failed step ends the run, as the others build on it. */
export async function runSteps(
  steps: readonly Step[],
  stage: Stage,
  ledgers: readonly Ledger[],
  { fromMs, toMs }: Period,
): Promise<Course> {
  const checks: Check[] = []
  let restartedMs = fromMs
  for (const [index, step] of steps.entries()) {
    await sleepUntil(fromMs + step.at * (toMs - fromMs))
    const check = await runStep(step, stage, ledgers)
    console.error(
      `${fixed((Date.now() - fromMs) / 60_000, 1)} min  ${step.name}: ${check.evidence}`,
    )
    checks.push(check)
    if (step.restarts) restartedMs = Date.now()
    if (check.outcome === 'ok') continue
    const rest = steps.slice(index + 1).map(({ name }) => notRun(name, 'an earlier step failed'))
    return { checks: [...checks, ...rest], steady: { fromMs, toMs: fromMs } }
  }
  await sleepUntil(toMs)
  return { checks, steady: { fromMs: restartedMs, toMs: Date.now() } }
}

async function runStep(step: Step, stage: Stage, ledgers: readonly Ledger[]): Promise<Check> {
  const fromMs = Date.now()
  try {
    const effect = await step.run(stage)
    const doneMs = Date.now()
    await untilEventually('all clients write again', () =>
      ledgers.every(({ latencies }) => (latencies.at(-1)?.atMs ?? 0) > doneMs),
    )
    const pauseMs = Math.max(...ledgers.map((it) => it.longestPauseMs(fromMs, Date.now())))
    return judged(step.name, [], 1, `${effect}; longest pause ${fixed(pauseMs / 1000, 1)} s`)
  } catch (error) {
    return judged(step.name, [briefReason(error)], 1, '')
  } finally {
    const toMs = Date.now() + ELECTIONS_COUNT_MS
    if (step.restarts) stage.causes.push({ alert: 'QuorateLeaderChanges', fromMs, toMs })
  }
}

function sleepUntil(ms: number): Promise<void> {
  return sleep(Math.max(0, ms - Date.now()))
}
