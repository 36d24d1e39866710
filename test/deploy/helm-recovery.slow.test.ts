/** The chart's backup and standby values, with local processes in place of pods. */

import { execFileSync } from 'node:child_process'
import { rmSync } from 'node:fs'
import { describe, expect, onTestFinished, test } from 'vitest'
import { OLD } from '../backup/encryption/key-files.ts'
import { blockIn } from '../docs/pages.ts'
import { newAuthority, signedBy } from '../support/certificates.ts'
import { isMissing, suiteName } from '../support/programs/programs.ts'
import { BUCKET, s3Environment, SeaweedFs, WEED } from '../support/programs/seaweedfs.ts'
import { untilEventually } from '../support/until.ts'
import { EVERYTHING } from './chart-values.ts'
import { LocalKubernetes, succeeds } from './local-kubernetes.ts'
import { issueCertificates, only, render, type Secrets } from './manifests.ts'
import { missingTool } from './tools.ts'

const missing = missingTool('helm', 'version')

const PODS = ['quorate-0', 'quorate-1', 'quorate-2']
const SHARED = { to: '/backups', existingClaim: 'shared', restoreIfEmpty: true }

async function backupOf(cluster: LocalKubernetes, pods: string[], revision: number): Promise<void> {
  await untilEventually(`the backup of revision ${revision}`, async () => {
    const urls = pods.map((pod) => cluster.urlOf(pod, 'http://0.0.0.0:2381/metrics'))
    const pages = await Promise.all(urls.map(async (url) => (await fetch(url)).text()))
    return pages.join('\n').includes(`\nquorate_backup_continuous_revision ${revision}\n`)
  })
}

/** Returns the first such command that a log advises. */
function commandIn(log: string, verb: string): string {
  const [command] = new RegExp(String.raw`(?<=")quorate ${verb} [^"\\]+`).exec(log) ?? []
  if (command === undefined) throw new Error(`no "quorate ${verb}" in\n${log}`)
  return command
}

async function expectBlue(cluster: LocalKubernetes, pods: string[]): Promise<void> {
  for (const pod of pods) {
    await cluster.ready(pod)
    expect(await cluster.exec(pod, 'get', 'color')).toBe('color\nblue\n')
  }
}

/** Installs, waits for the backup of a write, and starts again without the members' volumes. */
async function expectRecovery(
  values: object,
  pods: string[],
  secrets: Secrets = {},
): Promise<LocalKubernetes> {
  const cluster = LocalKubernetes.forTest({ secrets })
  await cluster.apply(render(values))
  await cluster.exec('quorate-0', 'put', 'color', 'blue')
  await backupOf(cluster, pods, 2)
  await Promise.all(pods.map((pod) => cluster.member(pod).kill9()))
  for (const pod of pods) rmSync(cluster.pathOf(pod, '/'), { recursive: true })
  for (const pod of pods) await cluster.restart(pod)
  await expectBlue(cluster, pods)
  return cluster
}

/** Follows "All data is lost" in docs/outages.md. */
async function inMaintenance(
  cluster: LocalKubernetes,
  values: object,
  work: () => Promise<unknown>,
): Promise<void> {
  await cluster.recreate(render({ ...values, maintenance: true }, { isUpgrade: true }))
  await cluster.member('quorate-0').waitForOutput(/no server runs/)
  await work()
  expect(cluster.member('quorate-0').running).toBe(true)
  await cluster.recreate(render(values))
}

/** Runs the block of "Undo to a time" in these pods. */
async function undo(cluster: LocalKubernetes, pods: string[], time: Date): Promise<void> {
  const block = blockIn('docs/outages.md', 'Undo to a time', 'sh')
  const recorder = String.raw`kubectl() { printf '%s\t%s\0' "$2" "$6"; }`
  const script = `${recorder}\n${block.replace(/(?<=--at )\S+/, time.toISOString())}`
  for (const call of execFileSync('sh', ['-c', script], { encoding: 'utf8' }).split('\0')) {
    const [pod = '', command = ''] = call.split('\t')
    if (pods.includes(pod)) await cluster.shell(pod, command)
  }
}

describe.skipIf(missing !== undefined)(`the chart${missing ?? ''}`, () => {
  test('restores three members from an encrypted shared claim when all volumes are lost', async () => {
    const secrets = { key: { 'backup.key': OLD.secret } }
    const cluster = await expectRecovery({ backup: { ...SHARED, keySecret: 'key' } }, PODS, secrets)
    const report = await cluster.shell('quorate-0', 'quorate backup "$ETCD_BACKUP_TO" --verify')
    expect(report).toContain('plain text: no files')
  })

  test('undoes a write in maintenance, and the other members join the restored one', async () => {
    const values = { backup: SHARED }
    const cluster = LocalKubernetes.forTest()
    await cluster.apply(render(values))
    await cluster.exec('quorate-0', 'put', 'color', 'blue')
    await backupOf(cluster, PODS, 2)
    const before = new Date()
    await cluster.exec('quorate-0', 'put', 'color', 'red')
    await backupOf(cluster, PODS, 3)
    await inMaintenance(cluster, values, () => undo(cluster, PODS, before))
    await expectBlue(cluster, PODS)
  })

  test.skipIf(isMissing(WEED))(
    suiteName("restores from S3 by itself, and in another namespace by a refusal's command", WEED),
    async () => {
      const s3 = await SeaweedFs.start()
      onTestFinished(() => s3.stop())
      const repository = {
        to: `s3://${BUCKET}/shop`,
        s3Endpoint: s3.endpoint,
        credentialsSecret: 's3',
      }
      const values = { members: 1, backup: { ...repository, restoreIfEmpty: true } }
      const { AWS_ENDPOINT_URL: _endpoint, ...variables } = s3Environment(s3.endpoint)
      const secrets = { s3: variables }
      const pod = 'quorate-0'
      const shop = await expectRecovery(values, [pod], secrets)
      await shop.member(pod).stop()

      const moved = LocalKubernetes.forTest({ namespace: 'moved', subnet: 1, secrets })
      await moved.recreate(render(values))
      expect(await moved.member(pod).waitForExit()).toMatchObject({ code: 1 })
      const command = commandIn(moved.member(pod).output, 'restore')
      await inMaintenance(moved, values, () => moved.shell(pod, command))
      await expectBlue(moved, [pod])
    },
  )

  test('keeps a superseded pod alive, and accepts a claim in it', async () => {
    const values = {
      members: 1,
      backup: SHARED,
      settings: { ETCD_BCRYPT_COST: 4 },
      tls: EVERYTHING.tls,
      auth: { enabled: true, passwordSecret: 'passwords' },
    }
    const manifests = render(values)
    const secrets = { passwords: { root: 'secret' }, ...issueCertificates(manifests) }
    const cluster = LocalKubernetes.forTest({ secrets })
    const pod = 'quorate-0'
    await cluster.apply(manifests)
    const job = only(manifests, 'Job')
    await succeeds(cluster.start(job, 'users'))
    await succeeds(cluster.start(job, 'users', ['quorate', 'put', 'color', 'blue']))
    await backupOf(cluster, [pod], 2)
    const now = new Date()
    await inMaintenance(cluster, values, () => undo(cluster, [pod], now))
    // The restored cluster owns the repository once it has saved to it.
    await backupOf(cluster, [pod], 1_000_000_002)
    await cluster.member(pod).stop()
    await cluster.shell(pod, 'rm -r $ETCD_DATA_DIR && mv $ETCD_DATA_DIR.old $ETCD_DATA_DIR')
    await cluster.restart(pod)

    await cluster.member(pod).waitForOutput(/To keep this version, stop the other/)
    const [member] = only(manifests, 'StatefulSet').spec.template.spec.containers
    const passes = async ({ httpGet }: typeof member.livenessProbe) =>
      (await fetch(cluster.urlOf(pod, `http://0.0.0.0:2381${httpGet.path}`))).ok
    await expect.poll(() => passes(member.readinessProbe)).toBe(false)
    expect(await passes(member.startupProbe)).toBe(true)
    expect(await passes(member.livenessProbe)).toBe(true)

    const tls = cluster.pathOf(pod, '/tls')
    const login = `--cacert ${tls}/ca.crt --cert ${tls}/tls.crt --key ${tls}/tls.key --user root:secret`
    await cluster.shell(pod, `${commandIn(cluster.member(pod).output, 'backup')} ${login}`)
    await cluster.ready(pod)
  })

  test('installs a standby of a source with TLS and users', async () => {
    const authority = newAuthority()
    const { cert, key } = signedBy(authority, 'any', ['quorate', 'source'])
    const secret = { 'ca.crt': authority.cert, 'tls.crt': cert, 'tls.key': key, root: 'a:b' }
    const common = {
      members: 1,
      settings: { ETCD_BCRYPT_COST: 4 },
      auth: { enabled: true, passwordSecret: 'all' },
    }
    const source = LocalKubernetes.forTest({ secrets: { all: secret } })
    const tls = { enabled: true, memberSecret: 'all', clientSecret: 'all' }
    const manifests = render({ ...common, tls })
    await source.apply(manifests)
    const job = only(manifests, 'Job')
    await succeeds(source.start(job, 'users'))
    await succeeds(source.start(job, 'users', ['quorate', 'put', 'color', 'blue']))

    const standby = LocalKubernetes.forTest({ subnet: 1, secrets: { all: secret } })
    standby.setAddress('source', source.addressOf('quorate-0'))
    const secrets = { caSecret: 'all', clientSecret: 'all', passwordSecret: 'all' }
    const rendered = render({ ...common, standby: { of: 'https://source:2379', ...secrets } })
    expect(rendered.map(({ kind }) => kind)).not.toContain('Job')
    await standby.apply(rendered)
    expect(await standby.exec('quorate-0', '--user=root:a:b', 'get', 'color')).toBe('color\nblue\n')

    // This check fails a minute after the source is gone, when the pod has to stay ready.
    const [{ readinessProbe }] = only(rendered, 'StatefulSet').spec.template.spec.containers
    const url = standby.urlOf(
      'quorate-0',
      `http://0.0.0.0:2381${readinessProbe.httpGet.path}&verbose`,
    )
    const checks = async (query: string) => (await fetch(query)).text()
    expect(await checks(url.replace(/\?.*/, '?verbose'))).toContain(']standby')
    expect(await checks(url)).not.toContain(']standby')
  })
})
