/**
 * QUORATE_TEST_SEED seeds every random test. The default is fixed, so failures are reproducible.
 * With QUORATE_TEST_FACTOR each run picks a new seed, and fast-check prints it on failure.
 */

import { TEST_FACTOR } from './test-factor.ts'

const given = process.env['QUORATE_TEST_SEED']

export const TEST_SEED =
  given === undefined ? (TEST_FACTOR > 1 ? Date.now() % 2_147_483_647 : 1) : Number(given)
