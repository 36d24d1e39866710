/** The cluster ID of an installation, with local processes in place of pods. */

import { cpSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { isMissing, suiteName } from '../support/programs/programs.ts'
import { builtRelease, findRelease, LAST_RELEASE } from '../support/programs/releases.ts'
import { temporaryDirectory } from '../support/storage/storage.ts'
import { LocalKubernetes } from './local-kubernetes.ts'
import { CHART, render } from './manifests.ts'
import { missingTool } from './tools.ts'

const PODS = ['quorate-0', 'quorate-1', 'quorate-2']
const UPGRADE = { isUpgrade: true }

const missing = missingTool('helm', 'version')

interface MemberList {
  readonly header: { readonly cluster_id: string }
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
