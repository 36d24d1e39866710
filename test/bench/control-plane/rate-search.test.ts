import { expect, test } from 'vitest'
import { highestRate, nextRate } from '../../../bench/control-plane/rate-search.ts'

type Verdict = Parameters<typeof nextRate>[0][number]

function search(measure: (rate: number, step: number) => Partial<Verdict>): Verdict[] {
  const steps: Verdict[] = []
  while (steps.length < 8) {
    const rate = nextRate(steps)
    steps.push({ rate, p99Ms: 10, problem: undefined, ...measure(rate, steps.length) })
  }
  return steps
}

test.each([60, 250, 700, 1500])('finds a limit of %i writes/s to within a tenth', (limit) => {
  const found = highestRate(search((rate) => (rate > limit ? { p99Ms: 50 } : {})))
  expect(found).toBeLessThanOrEqual(limit)
  expect(found).toBeGreaterThan(0.9 * limit)
})

test('gets past a step that a single stall has failed', () => {
  const steps = search((rate, step) => (step === 1 || rate > 1000 ? { p99Ms: 300 } : {}))
  expect(highestRate(steps)).toBeGreaterThanOrEqual(800)
})

test('does not count a step with a failed call, however fast it was', () => {
  expect(highestRate(search(() => ({ problem: 'request timed out' })))).toBe(0)
})
