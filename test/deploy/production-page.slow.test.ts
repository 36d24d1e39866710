/** The chart, the alerts and a failed start of docs/production.md. The Debian recipes' test runs its other steps. */

import { execFileSync, spawnSync } from 'node:child_process'
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { blockIn } from '../docs/pages.ts'
import { SELDOM } from '../support/patience.ts'
import { temporaryDirectory } from '../support/storage/storage.ts'
import { parseDocuments, readDeployed, ROOT } from './files.ts'
import { LocalKubernetes, succeeds } from './local-kubernetes.ts'
import { issueCertificates, only, type Manifest } from './manifests.ts'
import { missingTool } from './tools.ts'

const PAGE = 'docs/production.md'
/** Each command leaves what it would send to Kubernetes in a file that is named after its verb. */
const RECORDERS = `
kubectl() { echo "$@" > "$1"; }
helm() { verb=$1; shift; command helm template "$@" > "$verb"; }
`

const noHelm = missingTool('helm', 'version')
const noPromtool = missingTool('promtool', '--version')

test.skipIf(noHelm !== undefined)(`the page's chart lacks no step${noHelm ?? ''}`, async () => {
  const cwd = await temporaryDirectory()
  symlinkSync(join(ROOT, 'deploy'), join(cwd, 'deploy'))
  writeFileSync(join(cwd, 'production.yaml'), blockIn(PAGE, 'With the chart', 'yaml'))
  const script = RECORDERS + blockIn(PAGE, 'With the chart', 'sh')
  execFileSync('bash', ['-ec', script], { cwd, env: { PATH: process.env['PATH'], HOME: cwd } })
  const sent = (verb: string) => readFileSync(join(cwd, verb), 'utf8').trim()

  const manifests = parseDocuments<Manifest>(sent('install'))
  const [secret = '', ...literals] = sent('create').split(' ').slice(3)
  const passwords = Object.fromEntries(literals.map((flag) => flag.split('=').slice(1)))
  const secrets = { [secret]: passwords, ...issueCertificates(manifests) }
  const cluster = LocalKubernetes.forTest({ namespace: 'default', secrets })
  await cluster.apply(manifests)
  await succeeds(cluster.start(only(manifests, 'Job'), 'users'))

  const [, pod = '', , ...command] = sent('exec').split(' ')
  const doctor = async () => {
    const child = cluster.start(only(manifests, 'StatefulSet'), pod, command)
    await child.waitForExit()
    return child.stderr
  }
  await expect.poll(doctor, SELDOM).toContain('done: members, tls, compaction, backup, logins\n')
  expect(manifests.map(({ kind }) => kind)).toContain('PrometheusRule')
})

test('a member whose start has failed can still found the cluster', () => {
  const sudo = 'sudo() { case $1 in tee) cat ;; systemctl) return 1 ;; esac; }\n'
  const script = sudo + blockIn(PAGE, '3. Start the members', 'sh')
  const settings = spawnSync('bash', ['-c', script], { encoding: 'utf8' }).stdout
  expect(settings).toContain('ETCD_NAME=n1')
  expect(settings).not.toContain('ETCD_INITIAL_CLUSTER_STATE')
})

test('a member that waits for a backup names the setting that makes it wait', async () => {
  const cluster = LocalKubernetes.forTest()
  const member = cluster.run(['quorate'], {
    ETCD_DATA_DIR: cluster.pathOf('n1', '/data'),
    ETCD_LISTEN_CLIENT_URLS: cluster.urlOf('n1', 'http://0.0.0.0:2379'),
    ETCD_ADVERTISE_CLIENT_URLS: cluster.urlOf('n1', 'http://0.0.0.0:2379'),
    ETCD_LISTEN_PEER_URLS: cluster.urlOf('n1', 'http://0.0.0.0:2380'),
    ETCD_INITIAL_CLUSTER_STATE: 'existing',
    ETCD_BACKUP_TO: await temporaryDirectory(),
    ETCD_RESTORE_IF_EMPTY: 'true',
  })
  await member.waitForOutput(/waiting for a backup.*\n/)
  expect(member.output).toMatch(/waiting for a backup.*--initial-cluster-state existing/)
})

test.skipIf(noPromtool !== undefined)(
  `Prometheus loads the page's alerts${noPromtool ?? ''}`,
  async () => {
    const cwd = await temporaryDirectory()
    writeFileSync(join(cwd, 'alerts.yaml'), readDeployed('prometheus/alerts.yaml'))
    writeFileSync(join(cwd, 'prometheus.yaml'), blockIn(PAGE, '5. Add alerts', 'yaml'))
    const output = execFileSync('promtool', ['check', 'config', 'prometheus.yaml'], { cwd })
    expect(String(output)).toMatch(/SUCCESS: [1-9]\d* rules found/)
  },
)
