/** The chart and the image under a real control plane. Only the kubelet is a stand-in. */

import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, type TestContext } from 'vitest'
import { parse } from 'yaml'
import { blockIn } from '../../docs/pages.ts'
import {
  AS_ROOT,
  findEtcd,
  findProgram,
  isMissing,
  suiteName,
} from '../../support/programs/programs.ts'
import { builtRelease, findRelease } from '../../support/programs/releases.ts'
import { untilEventually } from '../../support/until.ts'
import { ROOT } from '../files.ts'
import { CHART, issueCertificates, render } from '../manifests.ts'
import { ControlPlane } from './control-plane.ts'
import { builtImage } from './image.ts'
import { IMAGE, Installation, ROLLOUT_MS } from './installation.ts'
import { Kubelet } from './kubelet.ts'
import { expectUnnoticed } from './service-writer.ts'

const PROGRAMS = [
  ...['kube-apiserver', 'kube-controller-manager', 'kube-scheduler', 'kube-proxy', 'coredns'],
  ...['helm', 'kubectl', 'buildah', 'ip', 'iptables', 'curl', 'nsenter', 'setpriv'],
]
const NEEDS = [AS_ROOT, findEtcd(), findRelease(), ...PROGRAMS.map((name) => findProgram(name))]
const TIMEOUT_MS = 3 * ROLLOUT_MS
const PODS = ['quorate-0', 'quorate-1', 'quorate-2']
const BLUE = 'color\nblue\n'
const TLS = ['--endpoints=https://localhost:2379', '--cacert=/tls/ca.crt']

let plane: ControlPlane
let kubelet: Kubelet

const namespaceFor = (test: TestContext) => new Installation(plane, kubelet).open(test)

async function install(
  shop: Installation,
  values: object = {},
  chart = CHART,
): Promise<Installation> {
  await shop.helm('install', values, [], chart)
  await shop.rolledOut()
  await shop.quorate('quorate-0', 'put', 'color', 'blue')
  return shop
}

/** Returns the values of docs/production.md, and creates what they refer to. */
async function prepareProduction(shop: Installation): Promise<object> {
  const values = parse(blockIn('docs/production.md', 'With the chart', 'yaml'))
  const certificates = issueCertificates(render(values, { namespace: shop.namespace }))
  await shop.createSecrets({ ...certificates, passwords: { root: 'one', app: 'two' } })
  const spec = { accessModes: ['ReadWriteMany'], resources: { requests: { storage: '1Gi' } } }
  await shop.create('persistentvolumeclaims', 'backups', { spec })
  shop.login = [...TLS, '--user=root:one']
  // Neither cert-manager nor the Prometheus Operator runs here.
  return { ...values, ...IMAGE, tls: { ...values.tls, issuerRef: {} }, monitoring: {} }
}

async function refusesStrangers(shop: Installation): Promise<boolean> {
  const answer = await shop.exec('quorate-0', 'quorate', ...TLS, 'get', 'color').catch(String)
  return answer.includes('user name is empty')
}

/** Expects the check's job to refuse a change, and spares it the retries. */
async function expectRefusal(
  shop: Installation,
  reason: string,
  change: () => Promise<string>,
): Promise<void> {
  const { generation } = (await shop.statefulSet()).metadata
  const earlier = shop.workers.length
  const outcome = change().catch(String)
  await untilEventually(reason, () =>
    shop.workers.slice(earlier).some(({ log }) => log.includes(reason)),
  )
  await shop.kubectl('patch', 'job/quorate-upgrade', '--patch={"spec":{"backoffLimit":0}}')
  expect(await outcome).toMatch(/exit code 1/)
  expect((await shop.statefulSet()).metadata.generation).toBe(generation)
}

/** Runs the commands under a heading of docs/outages.md. */
async function follow(shop: Installation, heading: string): Promise<void> {
  const recorder = String.raw`kubectl() { printf '%s\t' "$@"; printf '\0'; }`
  const script = `${recorder}\n${blockIn('docs/outages.md', heading, 'sh')}`
  for (const call of String(execFileSync('sh', ['-c', script]))
    .split('\t\0')
    .slice(0, -1)) {
    const [, pod = '', , ...command] = call.split('\t')
    await shop.exec(pod, ...command)
  }
}

describe.skipIf(isMissing(...NEEDS))(
  suiteName('the chart', ...NEEDS),
  { concurrent: true, timeout: TIMEOUT_MS },
  () => {
    const closers: (() => unknown)[] = []
    beforeAll(async () => {
      const [current, old] = await Promise.all([builtImage(ROOT), builtImage(builtRelease())])
      const folder = mkdtempSync(join(tmpdir(), 'kubernetes-'))
      closers.push(() => rmSync(folder, { recursive: true }))
      plane = await ControlPlane.create(folder)
      closers.push(() => plane.sandbox.close())
      await plane.start()
      kubelet = new Kubelet(plane, { 'quorate:new': current, 'quorate:old': old })
      closers.push(() => kubelet.stop())
    }, TIMEOUT_MS)
    afterAll(async () => {
      await closers.reduceRight<Promise<unknown>>(
        (done, close) => done.finally(close),
        Promise.resolve(),
      )
    })

    it('keeps writes going in a restart, a rollback and a drain', async (test) => {
      const shop = await install(await namespaceFor(test))
      await expectUnnoticed(shop, 'a restart', () => shop.upgrade({ podLabels: { team: 'shop' } }))
      await expectUnnoticed(shop, 'a rollback', () =>
        shop.run(['helm', 'rollback', 'quorate', '1']),
      )
      const evict = (pod: string) =>
        shop.create(`pods/${pod}/eviction`, pod, { apiVersion: 'policy/v1', kind: 'Eviction' })
      await expectUnnoticed(shop, 'a drain', async () => {
        for (const pod of PODS)
          await shop.replacing([pod], () =>
            untilEventually(`the eviction of ${pod}`, () => evict(pod)),
          )
      })
    })

    it("keeps writes going in an upgrade from the last release's chart and values", async (test) => {
      const chart = join(builtRelease(), 'deploy/helm/quorate')
      const shop = await install(await namespaceFor(test), { image: { tag: 'old' } }, chart)
      await expectUnnoticed(shop, 'an upgrade', () => shop.upgrade({}))
      await shop.loseVolumes(['quorate-0'])
      expect(await shop.commonData()).toContain(BLUE)
    })

    it('refuses an upgrade or a rollback that would take the majority, unless told otherwise', async (test) => {
      const shop = await install(await namespaceFor(test))
      const rollBack = (...flags: string[]) =>
        shop.run(['helm', 'rollback', 'quorate', '1', ...flags])
      const signal = (pod: string, name: NodeJS.Signals) => shop.pod(pod).runs.at(-1)?.signal(name)
      signal('quorate-0', 'SIGSTOP')
      await expectRefusal(shop, 'not ready: quorate-0;', () =>
        shop.upgrade({ podLabels: { team: 'shop' } }),
      )
      await expectRefusal(shop, 'not ready: quorate-0;', rollBack)
      await rollBack('--no-hooks')

      // The last pod is replaced first, so a rollback can repair what an upgrade has broken.
      signal('quorate-0', 'SIGCONT')
      signal('quorate-2', 'SIGSTOP')
      await rollBack()
      // Without a ready member, there is no majority to lose.
      signal('quorate-1', 'SIGSTOP')
      await shop.upgrade({})
      for (const pod of PODS) signal(pod, 'SIGCONT')
    })

    it('refuses the changes that it cannot carry out, unless told otherwise', async (test) => {
      const shop = await install(await namespaceFor(test))
      const tls = { enabled: true }
      await expect(shop.upgrade({ tls })).rejects.toThrow('tls.enabled cannot change')
      await expect(shop.upgrade({ storage: { size: '20Gi' } })).rejects.toThrow(
        'storage cannot change',
      )
      await expect(shop.upgrade({ standby: { of: 'source:2379' } })).rejects.toThrow(
        'standby.of cannot',
      )
      await shop.upgrade({ storage: { size: '10240Mi' } }, '--dry-run=server')
      await shop.upgrade({ tls, upgradeCheck: { enabled: false } }, '--dry-run=server')
      await expectRefusal(shop, 'still in the cluster', () => shop.upgrade({ members: 1 }))
      await expectRefusal(shop, 'not in the cluster: quorate-3', () => shop.upgrade({ members: 4 }))
    })

    it('scales down and up again, although the third pod keeps its old volume', async (test) => {
      const shop = await install(await namespaceFor(test))
      // The cluster refuses changes until its members have been connected for five seconds.
      const member = (...args: string[]) =>
        untilEventually(args.join(' '), () => shop.quorate('quorate-0', 'member', ...args))
      const [id = ''] = /^\w+(?=, started, quorate-2)/m.exec(await member('list')) ?? []
      await member('remove', id)
      await shop.upgrade({ members: 2 })
      await shop.rolledOut()
      await member(
        'add',
        'quorate-2',
        '--learner',
        '--peer-urls=http://quorate-2.quorate-members:2380',
      )
      await shop.upgrade({ members: 3 })
      expect(await shop.commonData()).toContain(BLUE)
      await shop.exec('quorate-2', 'stat', `/data/quorate/member.removed-${id.padStart(16, '0')}`)
    })

    it('stays one cluster when all pods restart with --force-new-cluster left set', async (test) => {
      const shop = await install(await namespaceFor(test))
      await shop.loseVolumes(PODS.slice(1))
      await shop.upgrade({ settings: { ETCD_FORCE_NEW_CLUSTER: true } }, '--no-hooks')
      await shop.deletePods(PODS)
      await shop.rolledOut()
      await shop.deletePods(PODS)
      expect(await shop.commonData()).toContain(BLUE)
    })

    it("installs the production values under a quota, and recovers a lost majority by the manual's steps", async (test) => {
      const shop = await namespaceFor(test)
      await shop.create('resourcequotas', 'memory', { spec: { hard: { 'limits.memory': '4Gi' } } })
      await install(shop, await prepareProduction(shop))
      expect(await refusesStrangers(shop)).toBe(true)
      await shop.loseVolumes(PODS.slice(1))
      await shop.upgrade({ maintenance: true })
      await shop.deletePods(PODS)
      await follow(shop, 'A lost majority in the chart')
      await shop.upgrade({ maintenance: false }, '--no-hooks')
      await shop.deletePods(PODS)
      expect(await shop.commonData()).toContain(BLUE)
    })

    it('requires logins although a quota has no room for the users job', async (test) => {
      const shop = await namespaceFor(test)
      await shop.create('resourcequotas', 'jobs', { spec: { hard: { 'count/jobs.batch': '0' } } })
      await expect(shop.helm('install', await prepareProduction(shop))).rejects.toThrow('quota')
      await shop.rolledOut()
      await untilEventually('logins', () => refusesStrangers(shop))
      await shop.commonData()
    })

    it('can be applied with kubectl, and again with another role', async (test) => {
      const shop = await namespaceFor(test)
      await shop.createSecrets({ passwords: { root: 'one' } })
      shop.login = ['--user=root:one']
      for (const role of ['first', 'second']) {
        const auth = { enabled: true, passwordSecret: 'passwords', roles: { [role]: [] } }
        await shop.run(
          ['kubectl', 'apply', '--filename=-'],
          await shop.helm('template', { members: 1, auth }),
        )
        await shop.kubectl(
          'wait',
          'job',
          '--all',
          '--for=condition=Complete',
          `--timeout=${ROLLOUT_MS}ms`,
        )
        expect(await shop.quorate('quorate-0', 'role', 'list')).toContain(role)
      }
    })

    it("keeps a replaced pod's data private, and has etcd's programs in its image", async (test) => {
      const shop = await install(await namespaceFor(test), { members: 1 })
      await shop.deletePods(['quorate-0'])
      await shop.rolledOut()
      expect(shop.pod('quorate-0').log).not.toContain('open to other users')
      expect(await shop.exec('quorate-0', '/usr/local/bin/etcdctl', 'get', 'color')).toBe(BLUE)
      expect(await shop.exec('quorate-0', 'etcdctl')).toContain('Usage')
      expect(await shop.exec('quorate-0', '/usr/local/bin/etcd', '--version')).toContain(
        'etcd Version',
      )
    })
  },
)
