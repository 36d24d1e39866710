/** An operator's planned chores: installations, upgrades, rollbacks, drains and changes of size. */

import { join } from 'node:path'
import { expect, it } from 'vitest'
import { builtRelease, LAST_RELEASE } from '../../support/programs/releases.ts'
import { untilEventually } from '../../support/until.ts'
import { readDeployed } from '../files.ts'
import { BLUE, PODS, ROLLOUT_MS, type Installation } from './installation.ts'
import { prepareProduction, refusesStrangers } from './manual.ts'
import { expectUnnoticed } from './service-writer.ts'
import { describeInKubernetes } from './suite.ts'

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

describeInKubernetes('the chart', [LAST_RELEASE], (namespaceFor) => {
  it('keeps writes going in a restart, a rollback and a drain', async (test) => {
    const shop = await namespaceFor(test)
    await shop.install()
    await expectUnnoticed(shop, 'a restart', () => shop.upgrade({ podLabels: { team: 'shop' } }))
    await expectUnnoticed(shop, 'a rollback', () => shop.run(['helm', 'rollback', 'quorate', '1']))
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
    const shop = await namespaceFor(test)
    await shop.install({ image: { tag: LAST_RELEASE } }, chart)
    await expectUnnoticed(shop, 'an upgrade', () => shop.upgrade({}))
  })

  it('refuses an upgrade or a rollback that would take the majority, unless told otherwise', async (test) => {
    const shop = await namespaceFor(test)
    await shop.install()
    const rollBack = (...flags: string[]) =>
      shop.run(['helm', 'rollback', 'quorate', '1', ...flags])
    const signal = (pod: string, name: NodeJS.Signals) => shop.container(pod).signal(name)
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
    const shop = await namespaceFor(test)
    await shop.install()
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
    const shop = await namespaceFor(test)
    await shop.install()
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
    const shop = await namespaceFor(test)
    await shop.install()
    await shop.loseVolumes(PODS.slice(1))
    await shop.upgrade({ settings: { ETCD_FORCE_NEW_CLUSTER: true } }, '--no-hooks')
    await shop.deletePods(PODS)
    await shop.rolledOut()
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

  it('forms a cluster from the plain manifest, whose pods pass all their probes', async (test) => {
    const shop = await namespaceFor(test)
    const manifest = readDeployed('kubernetes/quorate.yaml').replace(
      /(?<=image: quorate:).*/,
      'new',
    )
    await shop.run(['kubectl', 'apply', '--filename=-'], manifest)
    await shop.commonData()
    for (const pod of PODS) {
      for (const probe of ['startupProbe', 'livenessProbe', 'readinessProbe'] as const)
        expect(await shop.pod(pod).passes(probe), `${probe} of ${pod}`).toBe(true)
    }
  })

  it("keeps a replaced pod's data private, and has etcd's programs in its image", async (test) => {
    const shop = await namespaceFor(test)
    await shop.install({ members: 1 })
    await shop.deletePods(['quorate-0'])
    await shop.rolledOut()
    expect(shop.pod('quorate-0').log).not.toContain('open to other users')
    expect(await shop.exec('quorate-0', '/usr/local/bin/etcdctl', 'get', 'color')).toBe(BLUE)
    expect(await shop.exec('quorate-0', 'etcdctl')).toContain('Usage')
    expect(await shop.exec('quorate-0', '/usr/local/bin/etcd', '--version')).toContain(
      'etcd Version',
    )
  })
})
