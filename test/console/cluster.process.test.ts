/** Browser tests of the console while its cluster loses members. */

import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { Cluster } from '../../src/embed.ts'
import { findChromium, isMissing, suiteName } from '../support/programs/programs.ts'
import { builtEmbed } from './built-embed.ts'
import { JsonClient } from './json-client.ts'
import { TestBrowser } from './test-page.ts'

const chromium = findChromium()

describe.skipIf(isMissing(chromium))(suiteName('the console of a cluster', chromium), () => {
  let cluster: Cluster
  let browser: TestBrowser

  beforeAll(async () => {
    ;[cluster, browser] = await Promise.all([builtEmbed().startCluster(3), TestBrowser.launch()])
  })
  afterAll(async () => {
    await browser.close()
    await cluster.stop()
  })

  test('pages that failed to load recover when the server is back', async () => {
    const leader = await cluster.leader()
    const member = cluster.members.find((one) => one !== leader) ?? leader
    const [url = ''] = member.endpoints
    await new JsonClient(url).put('/before', 'the fall')
    const pages = ['#history', '#keys?folder=/'] as const
    const people = await Promise.all(
      pages.map(() => browser.open(url, '#live', { isRefused: true })),
    )
    for (const person of people) await person.sees('Waiting for changes')
    await member.kill()
    for (const [i, person] of people.entries()) {
      await person.goTo(pages[i] ?? '')
      await person.sees(`${member.name} has not responded since`)
      const link = person.page.getByRole('alert').getByRole('link', { name: leader.name })
      expect(await link.getAttribute('href')).toContain(`${leader.endpoints[0]}/ui/#`)
    }
    await member.restart()
    for (const person of people) {
      await person.sees('the fall')
      await person.close()
    }
  })

  test('live changes continue after a failover, and the overview names the lost member', async () => {
    const leader = await cluster.leader()
    const [first, second] = cluster.members.filter((member) => member !== leader)
    const url = first?.endpoints[0] ?? ''
    const [live, overview] = await Promise.all([
      browser.open(url, '#live'),
      browser.open(url, '#overview'),
    ])
    await overview.sees(`Healthy: ${leader.name} is the leader, and all 3 members are reachable.`)
    await leader.kill()
    await overview.sees(new RegExp(`^${leader.name} .* cannot be reached from here`))
    const next = await cluster.leader()
    expect(next.name).not.toBe(leader.name)
    await new JsonClient(second?.endpoints[0] ?? '').put('/after', 'the fall')
    await live.sees('the fall')
    await second?.kill()
    await overview.page
      .locator('.status.bad', { hasText: `No leader is known to ${first?.name}` })
      .waitFor()
    await overview.link('Access').click()
    await overview.sees('The cluster has no leader, so nothing can be changed right now.')
    await live.close()
    await overview.close()
  })
})
