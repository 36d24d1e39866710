import { availableParallelism } from 'node:os'
import { defineConfig } from 'vitest/config'

import { mutantPlugin } from './test/sim/mutants/mutant-plugin.ts'
import { PATIENCE_MS } from './test/support/patience.ts'
import { TEST_FACTOR } from './test/support/test-factor.ts'
import { filesOf, TIERS, type Tier } from './test/support/tiers.ts'

/** No test measures speed, so this timeout only ends tests that hang. */
const TIMEOUT_MS = 3 * PATIENCE_MS * TEST_FACTOR

/** These tests replace the global timers, so each file needs a process of its own. */
const SIMULATION = /^test\/sim\/((rules\/|world\/)?[^/]+$|drills\/recovery\/.*\.process\.)/
/** These files are small but take long, so vitest would start them last among the others. */
const CHAOS = /^test\/chaos\/(chaos|laws\/laws)\.slow\./

/** Runs the tests with one known bug. See docs/development/mutants.md. */
const MUTANT = process.env['QUORATE_TEST_MUTANT']

const COMMON = {
  setupFiles: ['test/support/setup.ts'],
  testTimeout: TIMEOUT_MS,
  hookTimeout: TIMEOUT_MS,
  expect: { poll: { timeout: PATIENCE_MS, interval: 10 } },
  // A concurrent test may start its own cluster.
  maxConcurrency: 2,
  unstubEnvs: true,
  // Starting a process and reloading the modules takes longer than most tests.
  isolate: false,
}

/** Projects run in name order: isolated files first and unit tests last, so long files start early. */
function projectsOf(tier: Tier) {
  const files = filesOf(tier)
  const isolated = files.filter((path) => SIMULATION.test(path) || CHAOS.test(path))
  const plugins = MUTANT ? [mutantPlugin(MUTANT)] : []
  return [
    { plugins, test: { ...COMMON, name: `isolated-${tier}`, include: isolated, isolate: true } },
    { plugins, test: { ...COMMON, name: tier, include: files, exclude: isolated } },
  ]
}

export default defineConfig({
  test: {
    globalSetup: ['scripts/test-setup.mjs', 'test/support/scratch.ts'],
    // Many tests wait for clocks and processes, so run two more workers than there are cores.
    maxWorkers: availableParallelism() + 2,
    projects: TIERS.flatMap(projectsOf),
  },
})
