/** Sorts the test files into tiers by their paths. See docs/development/testing.md. */

import { readdirSync } from 'node:fs'

export const TIERS = ['unit', 'process', 'slow'] as const
export type Tier = (typeof TIERS)[number]

/** `path` is relative to the project's root. */
export function tierOf(path: string): Tier {
  if (path.endsWith('.slow.test.ts')) return 'slow'
  const startsProcesses = /^test\/(chaos|integration|interop)\/|\.process\.test\.ts$/.test(path)
  return startsProcesses ? 'process' : 'unit'
}

export function filesOf(tier: Tier): string[] {
  return readdirSync(new URL('..', import.meta.url), { recursive: true, encoding: 'utf8' })
    .map((name) => `test/${name.replaceAll('\\', '/')}`)
    .filter((path) => path.endsWith('.test.ts') && tierOf(path) === tier)
}
