/** The console's views follow changes, mark what they have missed, or say that they are old. */

import type { Locator } from 'playwright-core'
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest'
import type { HistoryResponse } from '../../src/console/api-types.ts'
import { REPLAY_MAX } from '../../src/console/page/watch-position.ts'
import type { Server } from '../../src/embed.ts'
import { findChromium, isMissing, suiteName } from '../support/programs/programs.ts'
import { builtEmbed } from './built-embed.ts'
import { base64, JsonClient } from './json-client.ts'
import { TestBrowser, type TestPage } from './test-page.ts'

const chromium = findChromium()

describe.skipIf(isMissing(chromium))(suiteName('views that follow changes', chromium), () => {
  let server: Server
  let url: string
  let client: JsonClient
  let browser: TestBrowser
  let person: TestPage

  beforeAll(async () => {
    ;[server, browser] = await Promise.all([builtEmbed().startServer(), TestBrowser.launch()])
    ;[url = ''] = server.endpoints
    client = new JsonClient(url)
  })
  afterEach(() => person.close())
  afterAll(async () => {
    await browser.close()
    await server.stop()
  })

  const open = async (hash: string): Promise<void> => {
    person = await browser.open(url, hash, { isRefused: true })
  }
  const lines = (): Locator => person.page.locator('.lines li')
  const values = (): Promise<string[]> => lines().locator('.text').allTextContents()
  const keys = (prefix: string, count: number): [string, string][] =>
    Array.from({ length: count }, (_, i) => [`${prefix}${i}`, 'bulk'])

  async function isWatched(key: string): Promise<boolean> {
    return (await client.call('ui/api/watchers', { key: base64(key) }))['count'] > 0
  }

  /** Returns once Live shows one change, whose value is "start". */
  async function openLive(folder: string): Promise<void> {
    await client.put(`${folder}start`, '')
    await open(`#live?folder=${folder}`)
    await expect.poll(() => isWatched(`${folder}start`)).toBe(true)
    await client.put(`${folder}start`, 'start')
    await lines().waitFor()
  }

  async function whileHidden(work: () => Promise<void>): Promise<void> {
    const setHidden = (value: boolean): Promise<unknown> =>
      person.page.evaluate(`
        Object.defineProperty(document, 'hidden', { value: ${value}, configurable: true })
        document.dispatchEvent(new Event('visibilitychange'))`)
    await setHidden(true)
    await work()
    await setHidden(false)
  }

  test('Live closes its stream while hidden, and then shows the true times', async () => {
    await openLive('/hidden/')
    await whileHidden(async () => {
      await expect.poll(() => isWatched('/hidden/start')).toBe(false)
      await client.put('/hidden/a', 'late')
      await server.advance(3_600_000)
    })
    const history = await client.call('ui/api/history', { key: base64('/hidden/a') })
    const time = new Date((history as HistoryResponse).changes[0]!.time!).toISOString()
    await lines().locator(`time[datetime="${time}"]`).waitFor()
    expect(await values()).toEqual(['late', 'start'])
  })

  test('Live resumes after its watches have failed, and after Back', async () => {
    await openLive('/broken/')
    await person.page.route('**/v3/watch', (route) => route.abort())
    const failed = person.page.waitForEvent('requestfailed', (one) =>
      Boolean(one.failure()?.errorText.includes('ERR_FAILED')),
    )
    await whileHidden(() => client.put('/broken/a', 'missed'))
    await failed
    await person.page.unroute('**/v3/watch')
    await person.link('/broken/a').click()
    await person.sees('History of /broken/a')
    await client.put('/broken/b', 'away')
    await person.page.goBack()
    await expect.poll(values).toEqual(['away', 'missed', 'start'])
  })

  test('Live marks the changes that a compaction has removed', async () => {
    await openLive('/compacted/')
    await whileHidden(async () => {
      for (const value of ['lost', 'kept']) await client.put('/compacted/a', value)
      const { revision } = await client.call('ui/api/member', {})
      await client.call('v3/kv/compaction', { revision })
    })
    await person.sees('kept')
    expect(await lines().allTextContents()).toEqual([
      expect.stringContaining('kept'),
      expect.stringContaining('no longer has that history'),
      expect.stringContaining('start'),
    ])
  })

  test("Live's filter searches whole values, and keeps the other changes", async () => {
    await openLive('/filtered/')
    await person.field('Filter').fill('NEEDLE')
    await client.put('/filtered/a', 'other')
    await client.put('/filtered/b', `${'x'.repeat(5000)}needle`)
    await expect.poll(values).toEqual([expect.stringMatching(/^…x+needle$/)])
    await person.field('Filter').fill('')
    await expect.poll(values).toEqual(['x'.repeat(200), 'other', 'start'])
  })

  test('Live shows as many changes after a pause as it has counted', async () => {
    await openLive('/paused/')
    await person.button('Pause').click()
    await client.putAll(keys('/paused/', 600))
    await person.sees(/^600 new changes while paused$/)
    await person.button('Resume').click()
    await expect.poll(() => lines().count()).toBe(601)
    await person.button('Pause').click()
    await client.putAll(keys('/paused/', 1100))
    await person.sees('1,000 new changes while paused, and others that were not kept')
    await person.button('Resume').click()
    await person.sees('this page keeps only the latest ones')
  })

  test('the tree and the results follow a rename, and History follows its key', async () => {
    await client.put('/moved/before', 'one')
    const rename = (from: string, to: string): Promise<unknown> =>
      client.call('v3/kv/txn', {
        success: [
          { request_delete_range: { key: base64(`/moved/${from}`) } },
          { request_put: { key: base64(`/moved/${to}`), value: base64('two') } },
        ],
      })
    await open('#keys?folder=/moved/')
    await person.row('before').waitFor()
    await rename('before', 'after')
    await person.row('after').waitFor()

    await person.goTo('#keys?q=/moved/')
    await person.link('/moved/after').waitFor()
    await rename('after', 'last')
    await person.link('/moved/last').waitFor()
    expect(await person.link('/moved/after').count()).toBe(0)

    await person.goTo('#history?key=/moved/last')
    const current = person.page.locator('.changes li', { has: person.page.locator('.badge') })
    await current.getByText('two').waitFor()
    await client.put('/moved/last', 'three')
    await current.getByText('three').waitFor()
  })

  test('a costly search and the sizes say that they are old', async () => {
    await client.putAll(keys('/many/', 2100))
    await client.put('/many/found', 'wanted one')
    await open('#keys?q=wanted&values=1')
    await person.sees('wanted one')
    expect(await person.button('Refresh').count()).toBe(0)
    await client.put('/many/found', 'wanted two')
    await person.button('Refresh').click()
    await person.sees('wanted two')

    await person.goTo('#keys?folder=/many/&sizes=1')
    await person.page.getByRole('cell', { name: '2,101' }).waitFor()
    await client.put('/many/more', '')
    await person.button('Refresh').click()
    await person.page.getByRole('cell', { name: '2,102' }).waitFor()
  })

  test('Live skips to the latest changes instead of replaying all of a flood', async () => {
    await openLive('/flood/')
    await person.field('Filter').fill('needle')
    await whileHidden(async () => {
      await client.putAll(keys('/flood/', REPLAY_MAX + 5000))
      for (let round = 0; round < 22; round++) {
        await Promise.all(keys('/flood/', 50).map(([key, value]) => client.put(key, value)))
      }
      await client.put('/flood/end', 'needle')
    })
    await expect.poll(values).toEqual(['needle'])
    expect(await lines().last().textContent()).toMatch(/^Changes were skipped here/)
  })
})
