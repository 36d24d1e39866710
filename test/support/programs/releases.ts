/** Earlier releases, built from the git history, for the tests of upgrades. */

import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { CACHE } from './cache.ts'
import type { Found } from './programs.ts'

export const RELEASES = {
  '0.3.0': { version: [0, 3, 0], commit: '8615a8ed7b3b23a267ce9d62e91db7555267e7a1' },
  '0.4.0': { version: [0, 4, 0], commit: 'cedd3749d21fe9ad8ccb33b2a59edc775a20c488' },
  '0.5.0': { version: [0, 5, 0], commit: '52962a743e10299b41ff1bfca049d146b651cc9e' },
  '0.6.0': { version: [0, 6, 0], commit: 'eee99192e07719708974000b87cc942c948f6b9b' },
  '0.7.0': { version: [0, 7, 0], commit: '81803e634248c1d5dcc9c9dbda93f2a95ac03b3c' },
  '0.8.0': { version: [0, 8, 0], commit: '790a05f67c45fa669ed71fbb9607686d0c5ca119' },
  '0.9.0': { version: [0, 9, 0], commit: '08d0478833a77b8494a30fb1c7ec41a58bd7e1e9' },
  '0.10.0': { version: [0, 10, 0], commit: 'ea665ed5fcbd5aa83a12838b291efe68fbb7774e' },
  '0.11.0': { version: [0, 11, 0], commit: 'ad6b59227b41188adc567f80632237d32d864e5a' },
  '0.12.0': { version: [0, 12, 0], commit: '2e1abda2c9d35213c6c03055b9d1ced3f9e26b73' },
} as const

export type ReleaseName = keyof typeof RELEASES

export const LAST_RELEASE: ReleaseName = '0.12.0'

const ROOT = fileURLToPath(new URL('../../..', import.meta.url))
const BUILD_TIMEOUT_MS = 600_000

/** Looks for the release's commit. Its program exists only after `builtRelease`. */
export function findRelease(name = LAST_RELEASE): Found {
  const { version, commit } = RELEASES[name]
  if (spawnSync('git', ['cat-file', '-e', commit], { cwd: ROOT }).status !== 0) {
    return { ok: false, reason: `no commit of ${name} here; run git fetch --unshallow` }
  }
  const path = join(folderOf(commit), 'dist', 'server', 'index.js')
  return { ok: true, program: { path, version, versionText: name } }
}

/** Returns the folder of a built checkout. The first caller builds it, and the others wait. */
export function builtRelease(name = LAST_RELEASE): string {
  const { commit } = RELEASES[name]
  const folder = folderOf(commit)
  mkdirSync(dirname(folder), { recursive: true })
  const build = [process.execPath, join(ROOT, 'scripts', 'old-build.mjs'), commit, folder]
  // `npm test` sets the extra certificates aside, but the registry may need them.
  const env = { NODE_EXTRA_CA_CERTS: process.env['QUORATE_TEST_CA_CERTS'], ...process.env }
  execFileSync('flock', [`${folder}.lock`, ...build], { env, timeout: BUILD_TIMEOUT_MS })
  return folder
}

/** Returns a file of the last release, such as `docs/node.md`. It needs no build. */
export function releasedPage(path: string): string {
  const name = `${RELEASES[LAST_RELEASE].commit}:${path}`
  return execFileSync('git', ['show', name], { cwd: ROOT, encoding: 'utf8' })
}

function folderOf(commit: string): string {
  return join(CACHE, `release-${commit.slice(0, 8)}`)
}
