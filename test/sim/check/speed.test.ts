/**
 * Measures how fast histories are checked. With QUORATE_TEST_FACTOR above 1, it adds long histories
 * and prints the rates.
 */

import { expect, test } from 'vitest'
import { checkHistory } from './check-history.ts'
import { searchLinearization } from './search.ts'
import { randomHistory } from './support/random-history.ts'
import { TEST_FACTOR } from '../../support/test-factor.ts'

const SIZES = TEST_FACTOR > 1 ? [2000, 10_000, 100_000] : [2000]
const SHAPE = { seed: 1, clients: 16, keys: 30, watches: 4, unknown: 0.01 }

test.each(SIZES)('the checks handle %i operations', (operations) => {
  const history = randomHistory({ ...SHAPE, operations, leases: true })
  const startedAt = performance.now()
  const verdict = checkHistory(history, { converged: true })
  print('all checks', operations, performance.now() - startedAt)
  expect(verdict).toEqual({ violations: [], unknowns: [] })
})

// 100,000 operations would exceed the search's budget.
const SEARCHED = SIZES.filter((size) => size <= 10_000)

test.each(SEARCHED)('the search handles %i operations', (operations) => {
  const history = randomHistory({ ...SHAPE, operations })
  const startedAt = performance.now()
  const verdict = searchLinearization(history, { converged: true })
  print('the search', operations, performance.now() - startedAt)
  expect(verdict.type).toBe('linearizable')
})

test('a search that would take too long returns unknown', () => {
  const history = randomHistory({ ...SHAPE, operations: 200, clients: 8, unknown: 0.3 })
  expect(searchLinearization(history, { maxVisited: 20 }).type).toBe('unknown')
})

function print(what: string, operations: number, ms: number): void {
  if (TEST_FACTOR === 1) return
  console.log(`${what}, ${operations} operations: ${Math.round((operations / ms) * 1000)}/s`)
}
