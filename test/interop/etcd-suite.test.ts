/**
 * Runs etcd's own end-to-end tests with this server in place of etcd: real processes, etcdctl and
 * curl. With QUORATE_TEST_ETCD_SUITE=1, Go builds them. A run takes half an hour.
 */

import { execFileSync } from 'node:child_process'
import { cpSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { Child } from '../support/child-process.ts'
import { findGo, goCommand } from '../support/go.ts'
import { isMissing, serverCommand, suiteName, type Found } from '../support/programs.ts'
import { TestBed } from '../support/test-bed.ts'

/** The release that this server reports, which some tests compare with their own. */
const RELEASE = 'v3.6.14'
const MODULE = 'go.etcd.io/etcd'
const LIMIT_MS = 60 * 60_000

/** Skipped tests and the reasons. All other server tests of the suites pass. */
const LEFT_OUT = [
  // They open, damage or measure etcd's database file, or read its log.
  'TestCtlV3DefragOffline|TestCtlV3SnapshotVersion|TestDefragNoSpace|TestBreakConsistentIndex|Corrupt',
  'TestForceNewCluster|TestInPlaceRecovery|TestSnapDB|TestRecoverSnapshotBackend|V2Deprecation',
  'TestHTTPLivezReadyzHandler|TestNoMetricsMissing|TestIssue20271|TestReproduce17780',
  // They wait for etcd's log lines, or for Go's messages about TLS and HTTP/2.
  'TestEtcdPeer.*Auth|TestAuthority|TestBootstrapDefragFlag|TestSnapshotCatchupEntriesFlag',
  'TestEtcdDeprecatedFlags|ApplyDuration|TestConnectionRejectMessage|MissingClientTLSInfo',
  // They need another etcd release, a file from its sources, or a program other than the server.
  'TestDowngrade|MixVersion|TestReleaseUpgrade|TestClusterUpgrade|TestEtcdExampleConfig',
  'TestGrpc|TestGateway|TestEtctlutl|TestUtl|Completion|Using(TLS)?Discovery',
  // Members cannot be reached over Unix sockets, and cannot choose their source address.
  'TestClusterVersion|TestEtcdUnixPeers|TestEtcdPeerLocalAddr',
].join('|')

const asked: Found =
  process.env['QUORATE_TEST_ETCD_SUITE'] === '1'
    ? findGo()
    : { ok: false, reason: 'QUORATE_TEST_ETCD_SUITE is not 1' }

describe.skipIf(isMissing(asked))(suiteName("etcd's end-to-end tests", asked), () => {
  const bed = new TestBed()
  let folder: string

  beforeAll(() => {
    folder = bed.temporaryDirectory()
    const go = (cwd: string, ...words: string[]): string =>
      goCommand(cwd, words, { GO111MODULE: 'on', GOFLAGS: '-mod=mod' }, LIMIT_MS)
    const found = go(folder, 'mod', 'download', '-json', `${MODULE}/tests/v3@${RELEASE}`)
    const { Dir: source } = JSON.parse(found) as { readonly Dir: string }
    const tests = join(folder, 'tests')
    cpSync(source, tests, { recursive: true })
    // Go keeps its downloads read-only.
    execFileSync('chmod', ['-R', 'u+w', tests])
    // In etcd's repository, its other modules are sibling folders.
    const beside = ['api', 'client/pkg', 'client', 'etcdctl', 'etcdutl', 'pkg', 'server']
    go(tests, 'mod', 'edit', ...beside.map((name) => `-dropreplace=${MODULE}/${name}/v3`))
    go(tests, 'mod', 'edit', '-toolchain=none')
    for (const name of ['common', 'e2e']) {
      go(tests, 'test', '-c', '-tags=e2e', '-o', `../${name}.test`, `./${name}`)
    }
    for (const name of ['etcdctl', 'etcdutl']) {
      go(tests, 'build', '-o', `../bin/${name}`, `${MODULE}/${name}/v3`)
    }
    const command = serverCommand().map((word) => `'${word}'`)
    const script = `#!/bin/sh\nexec ${command.join(' ')} --log-format=json "$@"\n`
    writeFileSync(join(folder, 'bin/etcd'), script, { mode: 0o755 })
  }, LIMIT_MS)
  afterAll(() => bed.cleanUp())

  test.each([
    ['common', 70],
    ['e2e', 100],
  ])('all of "%s" pass', { timeout: LIMIT_MS }, async (suite, leastCount) => {
    const words = ['-test.v', '-test.timeout=50m', `-test.skip=${LEFT_OUT}`]
    const cwd = join(folder, 'tests', suite)
    const child = bed.track(new Child(join(folder, `${suite}.test`), words, { cwd }))
    const { code } = await child.waitForExit(LIMIT_MS)
    const lines = child.stdout.toString().split('\n')
    const failed = lines.filter((line) => /^ *--- FAIL/.test(line))
    expect([code, failed], child.tail(60)).toEqual([0, []])
    expect(lines.filter((line) => line.startsWith('--- PASS')).length).toBeGreaterThan(leastCount)
  })
})
