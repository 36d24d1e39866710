/** The programs of a run, which `scripts/year-programs.mjs` builds or fetches. */

import { execFileSync } from 'node:child_process'
import { readdirSync } from 'node:fs'
import { LAST_RELEASE, RELEASES } from '../../test/support/programs/releases.ts'

export interface Programs {
  readonly apiServer: string
  readonly prometheus: string
  /** Folders that `npm run release` has filled. */
  readonly oldRelease: string
  readonly newRelease: string
  /** The version of the Node in both archives. */
  readonly node: string
}

export function providePrograms(): Programs {
  const args = ['scripts/year-programs.mjs', RELEASES[LAST_RELEASE].commit]
  const text = execFileSync(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] })
  return JSON.parse(String(text)) as Programs
}

export function versionOf(release: string): string {
  const version = /^quorate-(\S+)-linux-\w+\.tar\.gz$/m.exec(readdirSync(release).join('\n'))?.[1]
  if (version === undefined) throw new Error(`${release} has no archive`)
  return version
}
