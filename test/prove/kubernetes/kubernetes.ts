/** Kubernetes' integration tests. Quorate must pass every test and subtest that etcd passes. */

import { spawnSync } from 'node:child_process'
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import {
  initKubernetesModule,
  kubernetesSources,
  MODULE,
  VERSION,
} from '../../interop/kubernetes/sources.ts'
import { findGo } from '../../support/programs/go.ts'
import { serverCommand, type Found } from '../../support/programs/programs.ts'
import { cached, go } from '../downloads.ts'
import { ETCD_RELEASE, etcdPrograms } from '../etcd-sources.ts'
import { runGoTests, writeEtcdScript } from '../go-tests.ts'
import type { Options, Proof, Result } from '../proof.ts'
import { comparePassLists, passList } from './pass-lists.ts'
import { selectTests, type KubernetesTest } from './selection.ts'

const TEST_LIMIT_MS = 10 * 60_000
const BINARY = 'suite.test'

/** The API server needs a default route, with an address that is not a loopback address. */
const NETWORK =
  'ip link set lo up && ip address add 192.0.2.1 dev lo && ip route add default dev lo'
/**
 * Runs a command that reaches no other host. It is killed with its children when this process
 * exits, because the tests outlive a SIGINT.
 */
const LAUNCHER = [
  'setpriv',
  '--pdeathsig=KILL',
  ...'unshare --map-root-user --net --pid --mount-proc --kill-child sh -c'.split(' '),
  `${NETWORK} && exec "$0" "$@"`,
] as const

export const KUBERNETES: Proof = {
  name: 'kubernetes',
  needs: () => [findGo(), findNamespaces()],
  parts: [
    {
      name: 'integration',
      about: `the integration tests of Kubernetes ${VERSION}, compared with etcd ${ETCD_RELEASE}`,
      run: runTests,
    },
  ],
}

function findNamespaces(): Found {
  const [path, ...words] = LAUNCHER
  return spawnSync(path, [...words, 'true']).status === 0
    ? { ok: true, program: { path, version: [0, 0, 0], versionText: '' } }
    : { ok: false, reason: 'cannot create Linux namespaces with setpriv, unshare and ip' }
}

async function* runTests({ only, folder }: Options): AsyncIterable<Result> {
  for (const one of selectTests(only)) {
    const name = `${one.suite}/${one.test}`
    const log = join(folder, name.replaceAll('/', '-'))
    const etcd = await passListOfEtcd(one, `${log}.etcd.log`)
    if (etcd === undefined) {
      yield { name, verdict: 'skipped', detail: 'etcd does not pass it here' }
    } else {
      const quorate = await runTest(one, serverCommand(), `${log}.quorate.log`)
      yield { name, ...comparePassLists(etcd, quorate) }
    }
  }
}

/**
 * Returns undefined unless etcd passes. A failure is not cached: the machine may have been busy.
 */
async function passListOfEtcd(one: KubernetesTest, log: string): Promise<string[] | undefined> {
  const file = join(builtSuite(one.suite), `etcd-${ETCD_RELEASE}-${one.test}.txt`)
  if (existsSync(file)) return readFileSync(file, 'utf8').split('\n')
  const passed = await runTest(one, [join(etcdPrograms(), 'etcd')], log)
  if (!passed.includes(one.test)) return undefined
  writeFileSync(file, passed.join('\n'))
  return passed
}

/** Runs one test in its own process, which starts `store` as its etcd. Returns the pass list. */
async function runTest(
  one: KubernetesTest,
  store: readonly string[],
  log: string,
): Promise<string[]> {
  const binary = join(builtSuite(one.suite), BINARY)
  const scratch = mkdtempSync(join(tmpdir(), 'quorate-kubernetes-'))
  try {
    writeEtcdScript(scratch, store)
    const path = `${scratch}${delimiter}${process.env['PATH']}`
    const env = { PATH: path, TMPDIR: scratch, ...redirectCertificates(one, scratch) }
    const run = {
      launcher: LAUNCHER,
      cwd: linkSources(one, scratch),
      env,
      log,
      limitMs: TEST_LIMIT_MS,
    }
    return passList(await runGoTests(binary, [`-test.run=^${one.test}$`], run))
  } finally {
    rmSync(scratch, { recursive: true, force: true })
  }
}

/**
 * Lays out `root` like Kubernetes' repository, and returns the package's folder in it. Tests read
 * fixtures by relative paths, and those of k8s.io/api are published in a separate module.
 */
function linkSources({ suite, sources }: KubernetesTest, root: string): string {
  const staging = join(root, 'staging/src/k8s.io')
  mkdirSync(staging, { recursive: true })
  symlinkSync(moduleFolder(suite, 'k8s.io/api'), join(staging, 'api'))
  const folder = join(root, 'test/integration', suite)
  mkdirSync(folder, { recursive: true })
  for (const name of readdirSync(sources)) symlinkSync(join(sources, name), join(folder, name))
  return folder
}

/**
 * The test servers save their certificates beside their sources, which are in Go's module cache.
 * Returns Bazel's variables, which move those folders below `root`.
 */
function redirectCertificates({ suite }: KubernetesTest, root: string): Record<string, string> {
  const servers = [
    join(kubernetesSources(), 'cmd/kube-apiserver/app/testing'),
    join(moduleFolder(suite, 'k8s.io/apiextensions-apiserver'), 'pkg/cmd/server/testing'),
  ]
  for (const server of servers) mkdirSync(join(root, server, 'testdata'), { recursive: true })
  return { TEST_SRCDIR: root, TEST_WORKSPACE: '.' }
}

function moduleFolder(suite: string, module: string): string {
  return go(builtSuite(suite), 'list', '-m', '-f', '{{.Dir}}', module).trim()
}

/** Returns the folder with the package's test binary. */
function builtSuite(suite: string): string {
  return cached(`kubernetes-${VERSION}-${suite.replaceAll('/', '-')}`, (folder) => {
    initKubernetesModule(folder)
    const tests = `${MODULE}/test/integration/${suite}`
    go(folder, 'test', '-c', '-vet=off', '-ldflags=-s -w', '-o', BINARY, tests)
  })
}
