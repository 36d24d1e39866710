import { expect, test } from 'vitest'
import { TEST_FACTOR } from '../../support/test-factor.ts'
import { runCatchUpDrill } from './catch-up-drill.ts'

const SEEDS = Array.from({ length: 4 * TEST_FACTOR }, (_, index) => index + 1)

test.for(SEEDS)('--at gives the keys of that instant or refuses, in drill %i', async (seed) => {
  const { problem, counts } = await runCatchUpDrill(seed)
  expect(problem, `npm run sim -- drills --catch-up --seed ${seed}`).toBeUndefined()
  expect(counts['instants']).toBeGreaterThan(40)
})
