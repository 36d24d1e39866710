/**
 * The last release checks this build's documented behavior. If a test here fails, mend the product.
 * Add an exception only for a change that users gain from, and that has an upgrade note.
 * QUORATE_TEST_OLD and QUORATE_TEST_NEW name other releases to compare.
 */

import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { isMissing, suiteName } from '../support/programs/programs.ts'
import {
  builtRelease,
  findRelease,
  LAST_RELEASE,
  type ReleaseName,
} from '../support/programs/releases.ts'
import { TEST_SEED } from '../support/test-seed.ts'
import { CALLS } from './calls.ts'
import { COMMANDS } from './commands.ts'
import { compare, reportOf, type Build, type Surface } from './comparison.ts'
import { DNS } from './dns.ts'
import { EXCEPTIONS, EXCEPTIONS_SINCE } from './exceptions.ts'
import { FLAGS } from './flags.ts'
import { JOBS } from './jobs.ts'
import { LARGEST_SIZES } from './largest-sizes.ts'
import { SETTINGS_FILES } from './settings-files.ts'

const SURFACES: readonly Surface[] = [
  JOBS,
  COMMANDS,
  SETTINGS_FILES,
  LARGEST_SIZES,
  FLAGS,
  DNS,
  CALLS,
]
const OLD = (process.env['QUORATE_TEST_OLD'] ?? LAST_RELEASE) as ReleaseName
const NEW = process.env['QUORATE_TEST_NEW'] as ReleaseName | undefined
const RELEASE = findRelease(OLD)

describe.skipIf(isMissing(RELEASE))(suiteName(`what worked in ${OLD}`, RELEASE), () => {
  test.for(SURFACES)('still works: $name', async (surface, { skip }) => {
    const { name, needs = [] } = surface
    skip(isMissing(...needs), suiteName(name, ...needs))
    const { losses, accepted, asked } = await compare(surface, buildOf(OLD), buildOf(NEW))
    const exceptions = OLD === EXCEPTIONS_SINCE ? EXCEPTIONS : []
    const breaks = losses.filter((loss) => !exceptions.some(({ covers }) => covers(loss)))
    if (breaks.length > 0)
      expect.fail(`with QUORATE_TEST_SEED=${TEST_SEED}:\n${reportOf(breaks).join('\n\n')}`)
    expect(accepted / asked, 'the share of valid inputs').toBeGreaterThan(1 / 3)
  })
})

test('the exceptions were emptied at the last release', () => {
  expect(EXCEPTIONS_SINCE).toBe(LAST_RELEASE)
})

/** Without a name, it is this checkout. */
function buildOf(name: ReleaseName | undefined): Build {
  const folder = name === undefined ? join(import.meta.dirname, '../..') : builtRelease(name)
  return { folder, program: join(folder, 'dist', 'server', 'index.js') }
}
