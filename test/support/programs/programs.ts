/**
 * Finds the programs that tests run, in PATH. A test that lacks one is skipped, with the reason in
 * its name, and that fails CI. scripts/programs/list.mjs says where each program comes from.
 */

import { execFileSync } from 'node:child_process'
import { accessSync, constants, existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { cleanEnvironment } from '../processes/child-process.ts'

export interface Program {
  readonly path: string
  /** For example [3, 6, 14]. */
  readonly version: readonly [number, number, number]
  readonly versionText: string
}

export type Found = { ok: true; program: Program } | { ok: false; reason: string }

export type Need = { ok: true } | { ok: false; reason: string }

export function findEtcd(name = 'etcd'): Found {
  return findWithVersion(name, '--version')
}

export function findEtcdctl(): Found {
  return findWithVersion('etcdctl', 'version')
}

/** The browser for the console's tests. */
export function findChromium(): Found {
  return findProgram('chromium')
}

/** Finds a program in PATH, and accepts any version. */
export function findProgram(name: string): Found {
  const path = findInPath(name)
  if (path === undefined) return { ok: false, reason: `no ${name} in PATH` }
  return { ok: true, program: { path, version: [0, 0, 0], versionText: '' } }
}

/** A need other than a program. `reason` explains the skip if it is not met. */
export function need(isMet: boolean, reason: string): Need {
  return isMet ? { ok: true } : { ok: false, reason }
}

export const AS_ROOT = need(process.getuid?.() === 0, 'needs root')

/** Returns the name of a suite or test, with the reason if it is skipped. */
export function suiteName(name: string, ...needs: readonly Need[]): string {
  const reasons = needs.flatMap((found) => (found.ok ? [] : [found.reason]))
  if (reasons.length === 0) return name
  return `${name} (skipped: ${reasons.join('; ')})`
}

export function isMissing(...needs: readonly Need[]): boolean {
  return needs.some((found) => !found.ok)
}

/** For use inside a suite that is skipped when the program is missing. */
export function programOf(found: Found): Program {
  if (!found.ok) throw new Error(found.reason)
  return found.program
}

/**
 * The command line that starts a node: the built server under the Node that runs the tests, or the
 * program or script named by QUORATE_TEST_SERVER (a real etcd, to check the tests themselves).
 * QUORATE_TEST_FLAGS may add flags, for example `--grpc-engine=grpc-js`.
 */
export function serverCommand(): readonly [program: string, ...args: string[]] {
  const override = process.env['QUORATE_TEST_SERVER']
  if (override?.endsWith('.js') === true) return [process.execPath, override]
  if (override !== undefined && override !== '') return [override]
  const entry = fileURLToPath(new URL('../../../dist/server/index.js', import.meta.url))
  if (!existsSync(entry)) {
    throw new Error(`${entry} is missing: build the server first (npm run build)`)
  }
  const flags = (process.env['QUORATE_TEST_FLAGS'] ?? '').split(' ').filter((flag) => flag !== '')
  return [process.execPath, entry, ...flags]
}

function findWithVersion(name: string, versionArg: string): Found {
  const found = findProgram(name)
  if (!found.ok) return found
  const { path } = found.program
  try {
    const text = execFileSync(path, [versionArg], {
      encoding: 'utf8',
      env: cleanEnvironment(),
    })
    const match = /version: (\d+)\.(\d+)\.(\d+)/i.exec(text)
    if (match === null) return { ok: false, reason: `${path} does not tell its version` }
    const version = [Number(match[1]), Number(match[2]), Number(match[3])] as const
    return { ok: true, program: { path, version, versionText: version.join('.') } }
  } catch (error) {
    return { ok: false, reason: `${path} cannot be run: ${String(error)}` }
  }
}

function findInPath(name: string): string | undefined {
  return (process.env['PATH'] ?? '')
    .split(delimiter)
    .map((folder) => join(folder, name))
    .find(isExecutable)
}

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK)
    return true
  } catch {
    return false
  }
}
