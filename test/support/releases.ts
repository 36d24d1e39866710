/** The last release, built from the git history, for the tests of upgrades. */

import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { Found } from './programs.ts'

const VERSION = [0, 3, 0] as const
const COMMIT = '8615a8ed7b3b23a267ce9d62e91db7555267e7a1'

const ROOT = fileURLToPath(new URL('../..', import.meta.url))
/** Outside node_modules, where the release's bundler would take its own sources for a package. */
const FOLDER = join(ROOT, 'dist-bench', `release-${COMMIT.slice(0, 8)}`)
const BUILD_TIMEOUT_MS = 600_000

/** Looks for the release's commit. Its program exists only after `builtRelease`. */
export function findRelease(): Found {
  const versionText = VERSION.join('.')
  if (spawnSync('git', ['cat-file', '-e', COMMIT], { cwd: ROOT }).status !== 0) {
    return { ok: false, reason: `no commit of ${versionText} here; run git fetch --unshallow` }
  }
  const path = join(FOLDER, 'dist', 'server', 'index.js')
  return { ok: true, program: { path, version: VERSION, versionText } }
}

/** Returns the folder of a built checkout. The first caller builds it, and the others wait. */
export function builtRelease(): string {
  mkdirSync(dirname(FOLDER), { recursive: true })
  const build = [process.execPath, join(ROOT, 'scripts', 'old-build.mjs'), COMMIT, FOLDER]
  execFileSync('flock', [`${FOLDER}.lock`, ...build], { timeout: BUILD_TIMEOUT_MS })
  return FOLDER
}
