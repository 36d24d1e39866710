/**
 * Runs before each test file. It gives fast-check a fixed seed, a default number of runs, and
 * arbitraries that reach their `maxLength`. Without them, fast-check picks a new seed each time and
 * stops at about ten elements. It also records the file's CPU time.
 */

import fc from 'fast-check'
import { afterAll } from 'vitest'

// A module of its own, so that its matcher is registered only once in each process.
import './byte-equality.ts'
import { cpuTimeMs } from './cpu-time.ts'
import { TEST_FACTOR } from './test-factor.ts'
import { TEST_SEED } from './test-seed.ts'

fc.configureGlobal({
  seed: TEST_SEED,
  numRuns: 50 * TEST_FACTOR,
  defaultSizeToMaxWhenMaxSpecified: true,
})

const cpuTimeAtStartMs = cpuTimeMs()
// oxlint-disable-next-line no-empty-pattern -- Vitest reads the names of fixtures from the pattern.
afterAll(({}, file) => void Object.assign(file.meta, { cpuMs: cpuTimeMs() - cpuTimeAtStartMs }))
