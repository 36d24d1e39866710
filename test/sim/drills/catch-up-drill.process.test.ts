import { expect, test } from 'vitest'
import { TEST_FACTOR } from '../../support/test-factor.ts'
import { runCatchUpDrill } from './catch-up-drill.ts'

/** The log ends exactly at a snapshot that it reached late, or has only an outage after one. */
const RARE_SEEDS = [37, 49]
const SEEDS = [...Array.from({ length: 2 * TEST_FACTOR }, (_, index) => index + 1), ...RARE_SEEDS]

test.for(SEEDS)('--at gives the keys of that instant or refuses, in drill %i', async (seed) => {
  const { problem, counts } = await runCatchUpDrill(seed)
  expect(problem, `npm run sim -- drills --catch-up --seed ${seed}`).toBeUndefined()
  expect(counts['instants']).toBeGreaterThan(40)
})
