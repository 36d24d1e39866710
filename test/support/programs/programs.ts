/**
 * Finds the real etcd and etcdctl that integration tests compare with. They are optional: a skipped
 * test has the reason in its name.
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

export function findEtcd(): Found {
  return find('etcd', 'QUORATE_TEST_ETCD', ['--version'], /etcd Version: (\d+)\.(\d+)\.(\d+)/)
}

export function findEtcdctl(): Found {
  return find(
    'etcdctl',
    'QUORATE_TEST_ETCDCTL',
    ['version'],
    /etcdctl version: (\d+)\.(\d+)\.(\d+)/,
  )
}

/** The browser for the console's tests. */
export function findChromium(): Found {
  const pattern = /^\S+ (\d+)\.(\d+)\.(\d+)/
  return find('chromium', 'QUORATE_TEST_CHROMIUM', ['--version'], pattern)
}

export function findTraefik(): Found {
  const pattern = /Version: +(\d+)\.(\d+)\.(\d+)/
  return find('traefik', 'QUORATE_TEST_TRAEFIK', ['version'], pattern)
}

/** SeaweedFS, the S3 server for the tests of backups. */
export function findWeed(): Found {
  return find('weed', 'QUORATE_TEST_WEED', ['version'], /^version \S+ (\d+)\.(\d+)()/)
}

export function findJava(): Found {
  return find('java', 'QUORATE_TEST_JAVA', ['--version'], /^\S+ (\d+)\.?(\d*)\.?(\d*)/)
}

export function findMaven(): Found {
  return find('mvn', 'QUORATE_TEST_MAVEN', ['--version'], /Apache Maven (\d+)\.(\d+)\.(\d+)/)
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

/** Finds a program only through this variable, and accepts any version. */
export function findNamed(variable: string): Found {
  const path = process.env[variable] ?? ''
  if (path === '') return { ok: false, reason: `${variable} is not set` }
  return { ok: true, program: { path, version: [0, 0, 0], versionText: '' } }
}

/**
 * Returns the name of a suite that needs `found`, with the reason if it is skipped. Also prints the
 * reason, so that it shows in runs that list no test names.
 */
export function suiteName(name: string, ...needs: readonly Need[]): string {
  const reasons = needs.flatMap((found) => (found.ok ? [] : [found.reason]))
  if (reasons.length === 0) return name
  console.warn(`skipped: ${name}: ${reasons.join('; ')}`)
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

function find(name: string, variable: string, versionArgs: string[], pattern: RegExp): Found {
  const named = process.env[variable]
  const path = named !== undefined && named !== '' ? named : findInPath(name)
  if (path === undefined) {
    return { ok: false, reason: `no ${name} in PATH and ${variable} is not set` }
  }
  try {
    const text = execFileSync(path, versionArgs, {
      encoding: 'utf8',
      env: cleanEnvironment(),
    })
    const match = pattern.exec(text)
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
