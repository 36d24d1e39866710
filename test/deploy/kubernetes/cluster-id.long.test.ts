/** An installation has its own cluster ID, and keeps it. */

import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { builtRelease, LAST_RELEASE } from '../../support/programs/releases.ts'
import { CHART, render } from '../manifests.ts'
import { BLUE, type Installation } from './installation.ts'
import { describeInKubernetes } from './suite.ts'

/** The chart of 0.3.0 had one token for all namespaces. */
const RELEASES = ['0.3.0', LAST_RELEASE] as const

async function idOf(shop: Installation): Promise<string> {
  const list = await shop.quorate('quorate-0', 'member', 'list', '-w', 'json', '--hex')
  return JSON.parse(list).header.cluster_id
}

describeInKubernetes('an installation', RELEASES, (namespaceFor) => {
  it.for(RELEASES)('keeps its ID and data in an upgrade from %s', async (tag, test) => {
    const shop = await namespaceFor(test)
    const old = join(builtRelease(tag), 'deploy/helm/quorate')
    await shop.install({ image: { tag } }, old)
    const id = await idOf(shop)

    // With --reuse-values, the old chart's defaults replace the new ones.
    const chart = join(shop.plane.folder, `chart-${tag}`)
    cpSync(CHART, chart, { recursive: true })
    cpSync(join(old, 'values.yaml'), join(chart, 'values.yaml'))
    // Only their compaction differs.
    const settings = { ETCD_AUTO_COMPACTION_MODE: 'periodic', ETCD_AUTO_COMPACTION_RETENTION: '1h' }
    const upgraded = render({ settings }, { isUpgrade: true })
    expect(render({ settings }, { isUpgrade: true, chart })).toEqual(upgraded)
    await shop.upgrade({})
    await shop.rolledOut()
    expect(await idOf(shop)).toBe(id)
    expect(shop.pod('quorate-1').log).not.toContain('belongs to a different member')

    // An empty pod has to find its cluster, even if the new token gives it another ID.
    await shop.loseVolumes(['quorate-0'])
    expect(await shop.commonData()).toContain(BLUE)
    expect(await idOf(shop)).toBe(id)
  })

  it('keeps out a namesake in another namespace that reaches it through a stale address', async (test) => {
    const [shop, staging] = [await namespaceFor(test), await namespaceFor(test)]
    await Promise.all([shop.install(), staging.install()])
    await staging.quorate('quorate-0', 'put', 'color', 'red')
    expect(await idOf(staging)).not.toBe(await idOf(shop))

    // The address that DNS gives for staging's pod now leads to the shop's.
    const [from, to] = [staging, shop].map((one) => one.pod('quorate-1').sandbox.address)
    const rule = `PREROUTING -t nat -d ${from} -j DNAT --to-destination ${to}`.split(' ')
    await shop.plane.sandbox.run(['iptables', '--insert', ...rule])
    await staging.container('quorate-0').stop()
    await shop.container('quorate-1').waitForOutput(/wrong-cluster/)
    await shop.plane.sandbox.run(['iptables', '--delete', ...rule])
    expect(await staging.commonData()).toContain('color\nred\n')
    expect(await shop.commonData()).toContain(BLUE)
    expect(await shop.quorate('quorate-1', 'alarm', 'list')).toBe('')
  })
})
