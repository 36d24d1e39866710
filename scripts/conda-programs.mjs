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
  const problem = inPath('micromamba')
    ? install(missing.map((name) => PACKAGES[name]))
    : 'there is no micromamba'
  if (problem === undefined) return binaries
  say(`no ${missing.join(', ')}, so tests that need them are skipped: ${problem}`)
  return undefined
}

/** Returns the reason for a failure, or undefined. */
function install(packages) {
  say(`fetching conda-forge's ${packages.join(', ')}`)
  rmSync(PREFIX, { recursive: true, force: true })
  // Both programs are static, and need none of the packages that conda-forge lists for them.
  const options = ['--yes', '--quiet', '--no-deps', '--override-channels', '--channel=conda-forge']
  return run('micromamba', ['create', '--prefix', PREFIX, ...options, ...packages], ROOT)
}
