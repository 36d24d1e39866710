/** The chart's steps in docs/deployment.md, with local processes in place of pods. */

import { cpSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { isMissing, suiteName } from '../support/programs/programs.ts'
import { builtRelease, findRelease, LAST_RELEASE } from '../support/programs/releases.ts'
import { temporaryDirectory } from '../support/storage/storage.ts'
import { untilEventually } from '../support/until.ts'
import { LocalKubernetes } from './local-kubernetes.ts'
import { CHART, render } from './manifests.ts'
import { missingTool } from './tools.ts'

const PODS = ['quorate-0', 'quorate-1', 'quorate-2']
const UPGRADE = { isUpgrade: true }

const missing = missingTool('helm', 'version')

interface MemberList {
  readonly header: { readonly cluster_id: string }
  readonly members: readonly { ID: string; name?: string; isLearner?: boolean }[]
}

async function membersIn(cluster: LocalKubernetes): Promise<MemberList> {
  return JSON.parse(await cluster.exec('quorate-0', 'member', 'list', '-w', 'json', '--hex'))
}

const idOf = async (cluster: LocalKubernetes) => (await membersIn(cluster)).header.cluster_id

/** Reads the key from the pod's own data. */
const colorIn = (cluster: LocalKubernetes, pod: string) =>
  cluster.exec(pod, 'get', 'color', '--print-value-only')

describe.skipIf(missing !== undefined)(`an installation${missing ?? ''}`, () => {
  const shop = new LocalKubernetes()
  beforeAll(async () => {
    await shop.apply(render({}))
    await shop.exec('quorate-0', 'put', 'color', 'blue')
  })
  afterAll(() => shop.remove())

  test('keeps out a namesake in another namespace that reaches it through stale DNS', async () => {
    const staging = LocalKubernetes.forTest({ namespace: 'staging', subnet: 1 })
    await staging.apply(render({}, { namespace: 'staging' }))
    await staging.exec('quorate-0', 'put', 'color', 'red')
    expect(await idOf(staging)).not.toBe(await idOf(shop))

    staging.setAddress('quorate-1.quorate-members', shop.addressOf('quorate-1'))
    await staging.restart('quorate-0')
    await shop.member('quorate-1').waitForOutput(/wrong-cluster/)
    staging.setAddress('quorate-1.quorate-members', staging.addressOf('quorate-1'))
    await staging.ready('quorate-0')
    expect(await colorIn(staging, 'quorate-0')).toBe('red\n')
    expect(await colorIn(shop, 'quorate-1')).toBe('blue\n')
    expect(await shop.exec('quorate-1', 'alarm', 'list')).toBe('')
  })

  test('refuses an upgrade while a restart would take the majority', async () => {
    const upgrade = render({ podLabels: { team: 'shop' } }, UPGRADE)
    await shop.member('quorate-0').kill9()
    await untilEventually('a leader', () => shop.exec('quorate-1', 'put', 'color', 'blue'))
    const running = PODS.slice(1).map((pod) => shop.member(pod))
    await expect(shop.apply(upgrade)).rejects.toThrow(/not ready: quorate-0;/)
    expect(running.map((child) => child.running)).toEqual([true, true])

    // The last pod is replaced first, so an upgrade can repair what an earlier one broke.
    await shop.restart('quorate-0')
    await shop.ready('quorate-0')
    await shop.member('quorate-2').kill9()
    await Promise.all(PODS.slice(0, 2).map((pod) => shop.ready(pod)))
    await shop.apply(upgrade)
    expect(await colorIn(shop, 'quorate-2')).toBe('blue\n')
  })

  test('scales down and up again, although the third pod keeps its old volume', async () => {
    const { ID: removed } = (await membersIn(shop)).members.find(({ name }) => name === PODS[2])!
    // The cluster refuses changes until its members have been connected for five seconds.
    const change = (...args: string[]) =>
      untilEventually(args.join(' '), () => shop.exec('quorate-0', 'member', ...args))
    await change('remove', removed)
    await shop.member('quorate-2').waitForExit()
    // The kubelet restarts the container until the upgrade deletes the pod.
    expect(await (await shop.restart('quorate-2')).waitForExit()).toMatchObject({ code: 1 })
    expect(readdirSync(shop.pathOf('quorate-2', '/data/quorate'))).toEqual(['member'])
    await shop.apply(render({ members: 2 }, UPGRADE))
    expect((await membersIn(shop)).members).toHaveLength(2)
    await shop.exec('quorate-0', 'put', 'color', 'green')

    const url = shop.urlOf('', 'http://quorate-2.quorate-members:2380')
    await change('add', 'quorate-2', '--learner', `--peer-urls=${url}`)
    await shop.apply(render({ members: 3 }, UPGRADE))
    const voters = (await membersIn(shop)).members.filter(({ isLearner }) => !isLearner)
    expect(new Set(voters.map(({ name }) => name))).toEqual(new Set(PODS))
    expect(await colorIn(shop, 'quorate-2')).toBe('green\n')
    expect(readdirSync(shop.pathOf('quorate-2', '/data/quorate'))).toEqual([
      'member',
      `member.removed-${removed.padStart(16, '0')}`,
    ])
  })

  test('allows an upgrade when no member is ready', async () => {
    await Promise.all(PODS.map((pod) => shop.member(pod).kill9()))
    const [check] = render({}, UPGRADE).filter(({ kind }) => kind === 'Job')
    expect(await shop.start(check!, 'hook').waitForExit()).toMatchObject({ code: 0 })
  })
})

// The chart of 0.3.0 had one token for all namespaces.
describe.for(['0.3.0', LAST_RELEASE] as const)('an installation of %s', (version) => {
  const release = findRelease(version)
  test.skipIf(missing !== undefined || isMissing(release))(
    suiteName('keeps its ID and data in an upgrade', release),
    { timeout: 900_000 },
    async () => {
      const old = builtRelease(version)
      const shop = LocalKubernetes.forTest({ images: { 'quorate:old': old } })
      await shop.apply(
        render({ image: { tag: 'old' } }, { chart: join(old, 'deploy/helm/quorate') }),
      )
      await shop.exec('quorate-0', 'put', 'color', 'blue')
      const id = await idOf(shop)

      // With --reuse-values, the old chart's defaults replace the new ones.
      const chart = await temporaryDirectory()
      cpSync(CHART, chart, { recursive: true })
      cpSync(join(old, 'deploy/helm/quorate/values.yaml'), join(chart, 'values.yaml'))
      expect(render({}, { ...UPGRADE, chart })).toEqual(render({}, UPGRADE))
      await shop.apply(render({}, UPGRADE))
      expect(await idOf(shop)).toBe(id)
      expect(shop.member('quorate-1').output).not.toContain('belongs to a different member')

      // An empty pod has to find its cluster, even if the new token gives it another ID.
      await shop.member('quorate-0').kill9()
      rmSync(shop.pathOf('quorate-0', '/data'), { recursive: true })
      await shop.restart('quorate-0')
      await shop.ready('quorate-0')
      expect(await idOf(shop)).toBe(id)
      for (const pod of PODS) expect(await colorIn(shop, pod)).toBe('blue\n')
    },
  )
})
