import { expect, test } from 'vitest'
import { highestRate, nextRate } from '../../../bench/control-plane/rates.ts'

type Verdict = Parameters<typeof nextRate>[0][number]

function search(measure: (rate: number, step: number) => Partial<Verdict>): Verdict[] {
  const steps: Verdict[] = []
  for (let rate = nextRate(steps); rate !== undefined; rate = nextRate(steps)) {
    steps.push({ rate, p99Ms: 10, problem: undefined, ...measure(rate, steps.length) })
  }
  return steps
}

test('stops after two failed rates, and reports the last one that passed', () => {
  const steps = search((rate) => (rate > 300 ? { p99Ms: 50 } : {}))
  expect(steps.map(({ rate }) => rate)).toEqual([140, 200, 280, 400, 560])
  expect(highestRate(steps)).toBe(280)
})

test('tries lower rates on a machine that fails the first two', () => {
  const steps = search((rate) => (rate > 80 ? { p99Ms: 50 } : {}))
  expect(steps.map(({ rate }) => rate)).toEqual([140, 200, 100, 70])
  expect(highestRate(steps)).toBe(70)
})

test('gets past a step that a single stall has failed', () => {
  const steps = search((rate, step) => (step === 1 || rate > 1000 ? { p99Ms: 300 } : {}))
  expect(highestRate(steps)).toBeGreaterThanOrEqual(800)
})

test('does not count a step with a failed call, however fast it was', () => {
  expect(highestRate(search(() => ({ problem: 'request timed out' })))).toBe(0)
})
