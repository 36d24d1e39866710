/** Chaos runs for the test suite. The machine may be busy, so they require no minimum load. */

import { expect } from 'vitest'
import { FAULTS } from './catalogue.ts'
import { sentences } from './keep.ts'
import { runOnce, type RunResult } from './run.ts'

export function shortRun(names: readonly string[], seed: number, nodes = 3): Promise<RunResult> {
  const faults = names.map((name) => FAULTS.find((fault) => fault.name === name)!)
  return runOnce({ faults, nodes, seed, minLoad: 0, afterMs: 300 })
}

export async function expectCorrectRun(names: readonly string[], seed: number): Promise<void> {
  const result = await shortRun(names, seed)
  expect(result.judgement.isGood, sentences(result)).toBe(true)
  expect(result.acknowledged).toBeGreaterThan(20)
  expect(result.watchEvents).toBeGreaterThan(20)
}
