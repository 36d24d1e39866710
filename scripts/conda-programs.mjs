/**
 * Provides helm and actionlint for the tests. Debian has neither, so missing ones come from
 * conda-forge into node_modules/.cache, if micromamba is installed. Tests that need a missing program
 * are skipped, so a failure here only prints one line.
 */

import { existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { inPath, run } from './debian-programs.mjs'
import { ROOT, say } from './setup.mjs'

const PREFIX = join(ROOT, 'node_modules', '.cache', 'conda')
const PACKAGES = { helm: 'kubernetes-helm', actionlint: 'actionlint' }

/** Returns the folder to add to PATH, or undefined when there is nothing to add. */
export function ensureCondaPrograms() {
  const binaries = join(PREFIX, 'bin')
  const missing = Object.keys(PACKAGES).filter((name) => !inPath(name))
  if (missing.length === 0) return undefined
  if (missing.every((name) => existsSync(join(binaries, name)))) return binaries
  const packages = missing.map((name) => PACKAGES[name])
  // Both programs are static, and need none of the packages that conda-forge lists for them.
  const problem = installFromConda(PREFIX, packages, ['--no-deps'])
  if (problem === undefined) return binaries
  say(`no ${missing.join(', ')}, so tests that need them are skipped: ${problem}`)
  return undefined
}

/** Replaces the folder `prefix` with `packages`. Returns the reason for a failure, or undefined. */
export function installFromConda(prefix, packages, flags = []) {
  if (!inPath('micromamba')) return 'there is no micromamba'
  say(`fetching conda-forge's ${packages.join(', ')}`)
  rmSync(prefix, { recursive: true, force: true })
  const options = ['--yes', '--quiet', '--override-channels', '--channel=conda-forge', ...flags]
  return run('micromamba', ['create', '--prefix', prefix, ...options, ...packages], ROOT)
}
