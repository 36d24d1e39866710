/**
 * The short run of the simulator: past failures, and one brief schedule with all kinds of faults.
 */

import { expect, test } from 'vitest'
import { failure } from './report/failure.ts'
import { planOf } from './plan.ts'
import { regressions } from './regressions.ts'
import { runPlan } from './run.ts'

for (const { what, plan } of regressions()) {
  test(`a schedule that once failed now passes: ${what}`, async () => {
    expect(failure(await runPlan(plan))).toBe('')
  })
}

test('a cluster keeps its guarantees for 15 seconds of mixed faults', async () => {
  expect(failure(await runPlan(planOf(1, { profile: 'mixed', durationMs: 15_000 })))).toBe('')
})
