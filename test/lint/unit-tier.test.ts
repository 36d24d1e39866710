/** Keeps processes, browsers and the build out of the unit tier. */

import { existsSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, test } from 'vitest'
import { ROOT } from '../docs/pages.ts'
import { filesOf, SMOKE_FILES, tierOf } from '../support/tiers.ts'

const IMPORT = /(?:^(?:import|export) (?!type )[^']*?from |^import |\bimport\()'([^']+)'/gm
const FORBIDDEN_MODULE = /^(node:)?child_process$|^playwright/
/** Matches a path into the build, such as '../../dist/embed.js' or `join(ROOT, 'dist')`. */
const BUILD = /^(?! *(?:\/?\*|\/\/)).*[/'`]dist[/']/m
const THIS_FILE = 'test/lint/unit-tier.test.ts'

type Read = (path: string) => string

/**
 * Returns the chain of imports from `path` to something that unit tests may not use, if there is
 * one. It does not follow imports into src, where a few commands can start a program.
 */
function forbiddenUse(path: string, read: Read, seen = new Set<string>()): string | undefined {
  if (seen.has(path) || path.startsWith('src/')) return undefined
  seen.add(path)
  const source = read(path)
  if (BUILD.test(source)) return `${path} → dist`
  for (const [, name = ''] of source.matchAll(IMPORT)) {
    if (FORBIDDEN_MODULE.test(name)) return `${path} → ${name}`
    const rest = name.startsWith('.') && forbiddenUse(join(dirname(path), name), read, seen)
    if (rest) return `${path} → ${rest}`
  }
  return undefined
}

test('no unit test starts a process or uses the build', () => {
  const read: Read = (path) =>
    existsSync(join(ROOT, path)) ? readFileSync(join(ROOT, path), 'utf8') : ''
  const found = filesOf('unit')
    .filter((path) => path !== THIS_FILE)
    .flatMap((path) => forbiddenUse(path, read) ?? [])
  expect(found, 'name each of these files *.process.test.ts').toEqual([])
})

test.each([
  ["import { spawn } from 'node:child_process'", 'node:child_process'],
  ["import {\n  chromium,\n} from 'playwright-core'", 'playwright-core'],
  ["new URL('../dist/embed.js', import.meta.url)", 'dist'],
  ["const { Bed } = await import('./bed.ts')", 'test/bed.ts → node:child_process'],
  ["import type { Bed } from './bed.ts'", undefined],
  ["import { run } from '../src/bed.ts'", undefined],
  ['/** Needs no /dist/ folder. */', undefined],
])('the check traces %j to %s', (source, chain) => {
  const read: Read = (path) => (path === 'test/a.ts' ? source : "import 'node:child_process'")
  expect(forbiddenUse('test/a.ts', read)).toBe(chain && `test/a.ts → ${chain}`)
})

test.each([
  ['test/raft/quorum.test.ts', 'unit'],
  ['test/cli/commands.process.test.ts', 'slow'],
  ['test/integration/lease.test.ts', 'slow'],
  ['test/integration/kill.slow.test.ts', 'slow'],
  ['test/chaos/chaos.test.ts', 'smoke'],
  ['test/interop/kubernetes-storage.long.test.ts', 'long'],
])('%s is in the %s tier', (path, tier) => expect(tierOf(path)).toBe(tier))

test('every file in the list of smoke tests exists', () => {
  expect(filesOf('smoke').toSorted()).toEqual(SMOKE_FILES.toSorted())
})
