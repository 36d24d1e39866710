import { availableParallelism } from 'node:os'
import { defineConfig } from 'vitest/config'

import { PATIENCE_MS } from './test/support/patience.ts'
import { TEST_FACTOR } from './test/support/test-factor.ts'

/** No test measures speed, so this timeout only ends tests that hang. */
const TIMEOUT_MS = 3 * PATIENCE_MS * TEST_FACTOR

/** These tests replace the global timers, so each file needs a process of its own. */
const SIMULATIONS = ['test/sim/*.test.ts']
/** These tests start processes. */
const LONG = ['test/{chaos,console,integration,interop}/**/*.test.ts']

const COMMON = {
  setupFiles: ['test/support/laws.ts'],
  testTimeout: TIMEOUT_MS,
  hookTimeout: TIMEOUT_MS,
  expect: { poll: { timeout: PATIENCE_MS, interval: 10 } },
  // A concurrent test may start its own cluster.
  maxConcurrency: 2,
  unstubEnvs: true,
  // Starting a process and reloading the modules takes longer than most tests.
  isolate: false,
}

export default defineConfig({
  test: {
    globalSetup: ['test/support/scratch.ts'],
    // Many tests wait for clocks and processes, so run one more worker than there are cores.
    maxWorkers: availableParallelism() + 1,
    // Projects run in name order, so that no worker is left with a long file at the end.
    projects: [
      { test: { ...COMMON, name: 'isolated', include: SIMULATIONS, isolate: true } },
      { test: { ...COMMON, name: 'long', include: LONG } },
      {
        test: {
          ...COMMON,
          name: 'short',
          include: ['test/**/*.test.ts'],
          exclude: [...SIMULATIONS, ...LONG],
        },
      },
    ],
  },
})
