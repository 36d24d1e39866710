/**
 * The fixed subset of `npm run sim`: the first seed of each profile, usually three minutes long.
 * QUORATE_TEST_FACTOR sets the number of seeds, which then run for five minutes.
 */

import { expect, test } from 'vitest'
import { TEST_FACTOR } from '../support/test-factor.ts'
import { Census, type Rare } from './census.ts'
import type { ProfileName } from './fault-profiles.ts'
import { planOf } from './plan.ts'
import { runPlan, type RunResult } from './run.ts'

const PER_PROFILE = TEST_FACTOR
/** A run of this many schedules must reach every rare event. */
const FULL_RUN = 6
const DURATION_MS = TEST_FACTOR > 1 ? 300_000 : 180_000

/** `reached` lists events that must occur, which shows that the schedules are not idle. */
export function testProfile(
  profile: ProfileName,
  reached: readonly Rare[],
  durationMs = DURATION_MS,
): void {
  const census = new Census()

  test(`a cluster keeps its guarantees under the faults of profile ${profile}`, async () => {
    for (let seed = 1; seed <= PER_PROFILE; seed++) {
      const result = await runPlan(planOf(seed, { profile, durationMs }))
      census.add(result.census)
      expect(failure(result)).toBe('')
    }
  })

  test(`the schedules of profile ${profile} reach their rare events`, () => {
    const missing = reached.filter((what) => !census.counts.has(what))
    expect(PER_PROFILE < FULL_RUN ? [] : missing).toEqual([])
  })
}

/** Describes a failure and how to reproduce it. Empty if the run passed. */
export function failure({ problems, plan, timeline, story }: RunResult): string {
  if (problems.length === 0) return ''
  const sentences = problems.map(({ kind, sentence }) => `${kind}: ${sentence}`)
  const options = `--profile ${plan.profile} --duration-ms ${plan.durationMs}`
  const command = `npm run sim -- --seed ${plan.seed} ${options}`
  return [...sentences, story, ...timeline, command].join('\n')
}
