/**
 * Vitest's global setup: builds and downloads only what the chosen test files need. Unit tests need
 * nothing.
 */

import { delimiter, relative } from 'node:path'
import { tierOf } from '../test/support/tiers.ts'
import { ensureCondaPrograms } from './conda-programs.mjs'
import { ensureDebianPrograms } from './debian-programs.mjs'
import { ensurePatroni } from './patroni.mjs'
import { ensureBuild, ensureBundles, ROOT } from './setup.mjs'

export default function setUp({ vitest }) {
  const files = vitest.state.getPaths().map((path) => relative(ROOT, path).replaceAll('\\', '/'))
  const needy = files.filter((path) => tierOf(path) !== 'unit')
  if (needy.length === 0) return
  const runs = (pattern) => needy.some((path) => pattern.test(path))

  addToPath(ensureDebianPrograms())
  if (runs(/^test\/(deploy|release)\//)) addToPath(ensureCondaPrograms())
  if (runs(/patroni/)) process.env.QUORATE_TEST_PATRONI ??= ensurePatroni() ?? ''
  // These tests use the whole package, or run a script that would replace a partial build mid-run.
  if (runs(/^test\/(package\/|release\/|examples|desktop)|npm-cluster/)) ensureBuild()
  else ensureBundles()
}

function addToPath(folder) {
  if (folder !== undefined) process.env.PATH += `${delimiter}${folder}`
}
