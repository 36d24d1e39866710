/**
 * `quorate` prints the same bytes as etcdctl 3.7, and succeeds or fails with it. By default it is
 * compared with outputs recorded from etcdctl. If PATH has an etcdctl 3.7, with
 * etcdutl beside it, the comparison also runs live; with QUORATE_TEST_WRITE_FIXTURES=1 that run
 * records the outputs again.
 */

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import {
  findEtcd,
  findEtcdctl,
  isMissing,
  programOf,
  suiteName,
  type Found,
} from '../../support/programs/programs.ts'
import { QUORATE, runScript, type Outcome, type Step } from './script-runner.ts'
import { SCRIPTS } from './scripts.ts'

const etcdctl = onlyCurrent(findEtcdctl(), 'etcdctl')
const etcd = onlyCurrent(findEtcd(), 'etcd')
const scripts = Object.entries(SCRIPTS)
/** A live run starts a process for each of some hundred calls. */
const LIVE = { timeout: 300_000 }

function onlyCurrent(found: Found, name: string): Found {
  if (found.ok && found.program.version[1] === 7) return found
  return { ok: false, reason: `no ${name} 3.7 in PATH` }
}

function recordingOf(name: string): string {
  return join(import.meta.dirname, 'testdata', `${name}.json`)
}

const ownRuns = new Map<string, Promise<Outcome[]>>()

/** Runs a script with `quorate` against Quorate, once for both comparisons. */
function ownRun(name: string, steps: readonly Step[]): Promise<Outcome[]> {
  const run = ownRuns.get(name) ?? runScript(steps, QUORATE)
  ownRuns.set(name, run)
  return run
}

function expectSame(ours: readonly Outcome[], theirs: readonly Outcome[]): void {
  const differing = (own: readonly Outcome[], other: readonly Outcome[]): Outcome[] =>
    own.filter((outcome, index) => String(outcome) !== String(other[index]))
  expect(differing(ours, theirs)).toEqual(differing(theirs, ours))
}

describe.skipIf(isMissing(etcdctl))(suiteName('against Quorate', etcdctl), () => {
  test.for(scripts)('the %s commands agree with etcdctl', LIVE, async ([name, steps]) => {
    const theirs = await runScript(steps, QUORATE, programOf(etcdctl).path)
    if (process.env['QUORATE_TEST_WRITE_FIXTURES'] === '1') {
      const lines = theirs.map((outcome) => JSON.stringify(outcome))
      writeFileSync(recordingOf(name), `[\n${lines.join(',\n')}\n]\n`)
    }
    expectSame(await ownRun(name, steps), theirs)
  })
})

describe.skipIf(isMissing(etcdctl, etcd))(suiteName('against etcd', etcdctl, etcd), () => {
  test.for(scripts)('the %s commands agree with etcdctl', LIVE, async ([, steps]) => {
    const server = [programOf(etcd).path]
    const theirs = await runScript(steps, server, programOf(etcdctl).path)
    expectSame(await runScript(steps, server), theirs)
  })
})

test.for(scripts)('the %s commands print what was recorded from etcdctl', async ([name, steps]) => {
  expectSame(await ownRun(name, steps), JSON.parse(readFileSync(recordingOf(name), 'utf8')))
})
