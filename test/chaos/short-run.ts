/**
 * Chaos runs for the test suite. The machine may be busy, so they require no minimum load.
 *
 * Do not mark them as concurrent. A run's proxies live in the test's process, and the checkers
 * block that process for seconds, so one run's verdict would cut the network of another.
 */

import { expect, it } from 'vitest'
import { TEST_FACTOR } from '../support/test-factor.ts'
import { FAULTS } from './catalogue.ts'
import { sentences } from './keep.ts'
import { runOnce, type RunPlan, type RunResult } from './run.ts'

type Options = Partial<Pick<RunPlan, 'nodes' | 'hasSubjects'>>

export function shortRun(
  names: readonly string[],
  seed: number,
  options: Options = {},
): Promise<RunResult> {
  const faults = names.map((name) => FAULTS.find((fault) => fault.name === name)!)
  return runOnce({ faults, nodes: 3, seed, minLoad: 0, afterMs: 300, ...options })
}

export async function expectCorrectRun(
  names: readonly string[],
  seed: number,
  options?: Options,
): Promise<void> {
  const result = await shortRun(names, seed, options)
  expect(result.judgement.isGood, sentences(result)).toBe(true)
  expect(result.watchEvents).toBeGreaterThan(20)
}

export function testHistoryUnder(names: string[]): void {
  it.each(names)('the history stays correct under %s', async (name) => {
    for (let seed = 1; seed <= TEST_FACTOR; seed++) await expectCorrectRun([name], seed)
  })
}
