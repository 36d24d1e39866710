/**
 * The screenshots in docs/console.md. Every run renders each page, and
 * QUORATE_TEST_WRITE_FIXTURES=1 also saves the screenshots.
 */

import { writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { TestBed } from '../support/processes/test-bed.ts'
import { findChromium, isMissing, suiteName } from '../support/programs/programs.ts'
import { builtEmbed } from './built-embed.ts'
import { base64, JsonClient } from './json-client.ts'
import { TestBrowser, type TestPage } from './test-page.ts'

const FOLDER = fileURLToPath(new URL('../../docs/images', import.meta.url))
/** The scenes that the docs use; the others are only rendered. */
const WRITTEN = ['keys', 'history', 'locks', 'overview']
const isWriting = process.env['QUORATE_TEST_WRITE_FIXTURES'] === '1'
const chromium = findChromium()

interface Scene {
  readonly name: string
  readonly hash: string
  /** The text to wait for before taking the screenshot. */
  readonly text: string | RegExp
  readonly isDark?: boolean
}

interface ShownCluster {
  readonly url: string
  stop(): Promise<void>
}

const SCENES: readonly Scene[] = [
  { name: 'keys', hash: '#keys?key=/shop/config', text: '"currency"' },
  { name: 'history', hash: '#history?folder=/shop/', text: 'deleted' },
  { name: 'all changes', hash: '#history', text: 'deleted' },
  { name: 'locks', hash: '#locks', text: 'holder' },
  { name: 'services', hash: '#services', text: 'Recently removed' },
  { name: 'overview', hash: '#overview', text: /^Healthy/, isDark: true },
  { name: 'raft', hash: '#raft', text: 'Replicate' },
  // A busy machine may have slow requests.
  { name: 'slow', hash: '#slow', text: /^No slow requests|^Mostly spent$/ },
  { name: 'metrics', hash: '#metrics', text: 'Largest values' },
  { name: 'access', hash: '#access', text: 'Logins are off' },
  { name: 'live', hash: '#live', text: 'Waiting for changes' },
]

const INSTANCES = [
  [1, 'db', 5432],
  [1, 'web', 8080],
  [2, 'web', 8080],
  [3, 'web', 8080],
] as const

describe.skipIf(isMissing(chromium))(suiteName('console screenshots', chromium), () => {
  let cluster: ShownCluster
  let browser: TestBrowser
  let person: TestPage

  beforeAll(async () => {
    ;[cluster, browser] = await Promise.all([
      isWriting ? startProcesses() : startEmbedded(),
      TestBrowser.launch(),
    ])
    const { url } = cluster
    await seed(new JsonClient(url))
    person = await browser.open(url)
  })
  afterAll(async () => {
    await person.close()
    await browser.close()
    await cluster.stop()
  })

  test.each(SCENES)('renders the scene $name', async ({ name, hash, text, isDark = false }) => {
    await person.page.emulateMedia({ colorScheme: isDark ? 'dark' : 'light' })
    await person.goTo(hash)
    await person.sees(text)
    if (!/^#(keys|overview)/.test(hash)) await person.isAccessible()
    // Some parts load after the text.
    if (isWriting) await person.page.waitForResponse('**/api/member')
    const picture = await person.page.screenshot()
    expect(picture.length).toBeLessThan(120_000)
    if (isWriting && WRITTEN.includes(name)) writeFileSync(`${FOLDER}/console-${name}.png`, picture)
  })

  test('shows one row for each service, and the name of the cluster', async () => {
    await person.goTo('#services')
    await person.sees('Recently removed')
    expect(await person.page.locator('summary').allTextContents()).toEqual([
      'web.skydns.local 2 passing 1 failing, not in DNS',
      'db.skydns.local 1 passing',
      'mail.skydns.local 1 passing',
    ])
    expect(await person.page.title()).toBe('Services · shop-staging · Quorate')
  })

  test('the menu and the page fit on a phone', async () => {
    const { page } = person
    await page.setViewportSize({ width: 390, height: 844 })
    // These pages have tables.
    for (const { hash, text } of SCENES.filter(({ name }) =>
      ['locks', 'overview'].includes(name),
    )) {
      await person.goTo(hash)
      await person.sees(text)
      expect((await page.getByRole('banner').boundingBox())?.height).toBeLessThan(844 / 10)
      const isWider = await page.evaluate('document.documentElement.scrollWidth > innerWidth')
      expect(isWider, hash).toBe(false)
    }
  })
})

async function startEmbedded(): Promise<ShownCluster> {
  // Otherwise the machine's speed would decide the size of a screenshot.
  const neverSlow = { warningApplyDuration: '1h', warningUnaryRequestDuration: '1h' }
  const cluster = await builtEmbed().startCluster(3, { clusterName: 'shop-staging', ...neverSlow })
  return { url: (await cluster.leader()).endpoints[0] ?? '', stop: () => cluster.stop() }
}

/** These take longer to start, but an embedded member cannot measure its memory. */
async function startProcesses(): Promise<ShownCluster> {
  const bed = new TestBed()
  const cluster = await bed.startCluster({
    args: ['--cluster-name=shop-staging', '--memory-limit=500000000'],
  })
  const stop = (): Promise<void> => cluster.killAll().then(() => bed.cleanUp())
  return { url: (await cluster.leader()).clientUrl, stop }
}

async function seed(client: JsonClient): Promise<void> {
  const config = (items: number): string => JSON.stringify({ currency: 'EUR', limits: { items } })
  await client.putAll([
    ['/shop/config', config(50)],
    ['/shop/welcome', 'Good morning!'],
    ...Array.from({ length: 42 }, (_, i) => [`/shop/carts/${100 + i}`, 'apples'] as const),
  ])
  const { ID: lease } = await client.call('v3/lease/grant', { TTL: 3600 })
  for (const [id, service, port] of INSTANCES) {
    const value = JSON.stringify({ host: `10.0.0.${id}`, port })
    await client.put(`/skydns/local/skydns/${service}/host-${id}`, value, { lease })
  }
  await client.put('/skydns/local/skydns/mail/office', '{"host":"mail.example.com"}')
  await client.call('v3/kv/deleterange', { key: base64('/skydns/local/skydns/web/host-3') })
  const check = {
    status: 'critical',
    output: 'connection refused',
    since: new Date().toISOString(),
  }
  const failing = JSON.stringify({ host: '10.0.0.4', port: 8080, check })
  await client.put('quorate/checks/local/skydns/web/host-4', failing, { lease })
  await client.put('/shop/config', config(80))
  await client.call('v3/kv/deleterange', { key: base64('/shop/welcome') })
  for (const TTL of [1800, 3600]) {
    const { ID: lease } = await client.call('v3/lease/grant', { TTL })
    const key = `/locks/nightly-build/${BigInt(lease as string).toString(16)}`
    await client.put(key, '', { lease })
  }
}
