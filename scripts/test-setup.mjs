/** Vitest's global setup: builds only what the chosen test files need. Unit tests need nothing. */

import { relative } from 'node:path'
import { tierOf } from '../test/support/tiers.ts'
import { ensureBuild, ensureBundles, ROOT } from './setup.mjs'

/**
 * These tests use the whole package, or run a script that would replace a partial build mid-run.
 */
const WHOLE_BUILD = /^test\/(package\/|release\/|deploy\/|examples|desktop)|npm-cluster/

export default function setUp({ vitest }) {
  const files = vitest.state.getPaths().map((path) => relative(ROOT, path).replaceAll('\\', '/'))
  const needy = files.filter((path) => tierOf(path) !== 'unit')
  if (needy.length === 0) return
  if (needy.some((path) => WHOLE_BUILD.test(path))) ensureBuild()
  else ensureBundles()
}
