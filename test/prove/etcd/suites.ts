/** etcd's own end-to-end tests, with this server as the `etcd` program. */

import { execFileSync, spawnSync } from 'node:child_process'
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { findGo } from '../../support/programs/go.ts'
import { serverCommand, type Found } from '../../support/programs/programs.ts'
import { cached, copyModule, go } from '../downloads.ts'
import { copyEtcdTests, ETCD_RELEASE, etcdPrograms } from '../etcd-sources.ts'
import { runGoTests, writeEtcdScript, type GoRun } from '../go-tests.ts'
import type { Options, Part, Proof, Result } from '../proof.ts'
import { EXCUSES, type Suite } from './excuses.ts'
import { judge, unusedEntries } from './verdicts.ts'

const SAMPLE = 'etcd.conf.yml.sample'
/** The tests' module does not include that file. */
const SAMPLE_MODULE = 'go.etcd.io/etcd/v3@v3.7.3'
/** The tests mostly wait, but their deadlines are short. */
const CONCURRENCY = 2
/** These measure a delay while they saturate the machine. */
const RUNS_ALONE = /^TestWatchDelay/
const LIMIT_MS = 10 * 60_000
/** Several excused tests wait forever for a log line. */
const EXCUSED_LIMIT_MS = 60_000
/** A test deleted a data directory without waiting for its server to exit, and has to run again. */
const CLEANUP_RACE = 'TempDir RemoveAll cleanup'

/**
 * The arguments of `unshare` before a command. A network of its own frees the fixed ports. Every
 * address in it is local, because a few tests name other hosts. The kernel kills everything in the
 * pid namespace when the command exits.
 */
const ISOLATED = [
  ...['--map-root-user', '--net', '--pid', '--fork', '--kill-child'],
  ...['sh', '-c', 'ip link set lo up && ip route add local 0/0 dev lo && exec "$@"', 'sh'],
]

function findIsolatedCurl(): Found {
  return spawnSync('unshare', [...ISOLATED, 'curl', '--version']).status === 0
    ? { ok: true, program: { path: 'curl', version: [0, 0, 0], versionText: 'any' } }
    : { ok: false, reason: 'the tests need curl, ip and unshare, and Linux user namespaces' }
}

function builtSuites(): string {
  return cached(`etcd-suites-${ETCD_RELEASE}`, (folder) => {
    const tests = join(folder, 'tests')
    copyEtcdTests(tests)
    copyModule(SAMPLE_MODULE, join(folder, 'root'))
    const flags = ['-c', '-vet=off', '-ldflags=-s -w', '-tags=e2e']
    go(tests, 'test', ...flags, '-o', `${folder}/`, './common', './e2e')
  })
}

/** Recreates the parts of etcd's repository that the tests reach by relative paths. */
function layOut(root: string, built: string): void {
  cpSync(join(built, 'root', SAMPLE), join(root, SAMPLE))
  cpSync(join(built, 'tests/fixtures'), join(root, 'tests/fixtures'), { recursive: true })
  // The tests start servers on a terminal, where this one logs text by default.
  writeEtcdScript(join(root, 'bin'), [...serverCommand(), '--log-format=json'])
  for (const name of ['etcdctl', 'etcdutl']) {
    symlinkSync(join(etcdPrograms(), name), join(root, 'bin', name))
  }
}

/** Runs one top-level test in a process of its own, and returns its output. */
async function runTest(
  program: string,
  test: string,
  root: string,
  run: Pick<GoRun, 'log' | 'limitMs'>,
): Promise<string> {
  const cwd = mkdtempSync(join(root, 'tests/'))
  const place = { launcher: ['unshare', ...ISOLATED], cwd, env: { TMPDIR: cwd } }
  try {
    return await runGoTests(program, [`-test.run=^${test}$`], { ...run, ...place })
  } catch {
    return readFileSync(run.log, 'utf8') // it was killed, so its unfinished tests have failed
  } finally {
    rmSync(cwd, { recursive: true, force: true })
  }
}

async function* runSuite(suite: Suite, { only, folder }: Options): AsyncIterable<Result> {
  const built = builtSuites()
  const program = join(built, `${suite}.test`)
  const excuses = EXCUSES[suite]
  const isChosen = (test: string): boolean => only?.test(test) ?? true
  const listed = execFileSync(program, ['-test.list=^Test'], { encoding: 'utf8' })
  const tests = (listed.match(/^Test\w+$/gm) ?? []).filter(isChosen)
  const root = mkdtempSync(join(tmpdir(), 'quorate-'))
  const resultsOf = async (test: string): Promise<Result[]> => {
    const isExcused = excuses.some((excuse) => excuse.tests.includes(test))
    const limitMs = isExcused ? EXCUSED_LIMIT_MS : LIMIT_MS
    const run = { log: join(folder, `${test}.log`), limitMs }
    let output = await runTest(program, test, root, run)
    for (let retries = 3; retries > 0 && output.includes(CLEANUP_RACE); retries--) {
      output = await runTest(program, test, root, run)
    }
    return judge(test, output, excuses)
  }
  try {
    layOut(root, built)
    const results: Result[] = []
    for (const isAlone of [false, true]) {
      const group = tests.filter((test) => RUNS_ALONE.test(test) === isAlone)
      const pool = { concurrency: isAlone ? 1 : CONCURRENCY, highWaterMark: tests.length }
      for await (const result of Readable.from(group).flatMap(resultsOf, pool)) {
        results.push(result as Result)
        yield result as Result
      }
    }
    yield* unusedEntries(excuses, results).filter(({ name }) => isChosen(name.split('/')[0] ?? ''))
  } finally {
    rmSync(root, { recursive: true, force: true })
  }
}

function part(suite: Suite, about: string): Part {
  return { name: suite, about, run: (options) => runSuite(suite, options) }
}

export const ETCD: Proof = {
  name: 'etcd',
  needs: () => [findGo(), findIsolatedCurl()],
  parts: [
    part('common', "etcd's tests of its API, through etcdctl"),
    part('e2e', "etcd's tests of flags, TLS, HTTP, membership and recovery"),
  ],
}
