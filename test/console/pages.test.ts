/** The console's pages in a browser, against a real server. */

import { readFileSync } from 'node:fs'
import type { Locator } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { findChromium, isMissing, suiteName } from '../support/programs.ts'
import { TestBed, type RunningServer } from '../support/test-bed.ts'
import { builtEmbed } from './built-embed.ts'
import { base64, JsonClient } from './json-client.ts'
import { TestBrowser } from './test-page.ts'

const chromium = findChromium()

describe.skipIf(isMissing(chromium))(suiteName('the console', chromium), () => {
  const bed = new TestBed()
  let server: RunningServer
  let client: JsonClient
  let browser: TestBrowser

  beforeAll(async () => {
    ;[server, browser] = await Promise.all([bed.startQuorate(), TestBrowser.launch()])
    client = new JsonClient(server.clientUrl)
    await client.putAll([
      ['/shop/config', '{"currency":"EUR","limits":{"items":50,"id":12345678901234567890}}'],
      ['/shop/carts/17', 'two apples'],
      ['/shop/carts/18', 'a pear'],
      ['<script>alert(1)', '<img src=x onerror=alert(2)>'],
    ])
  })
  afterAll(async () => {
    await browser.close()
    await bed.cleanUp()
  })

  test('finds a key in the tree, edits it, and saves it after showing the diff', async () => {
    const person = await browser.open(server.clientUrl, '#keys')
    await person.row('/shop/').focus()
    await person.page.keyboard.press('ArrowRight')
    await person.row('config').waitFor()
    for (const key of ['ArrowDown', 'ArrowDown', 'Enter']) await person.page.keyboard.press(key)
    await person.button('Edit').click()
    const text = await person.field('Value').inputValue()
    expect(text).toContain('"id": 12345678901234567890')
    await person.field('Value').fill(text.replace('EUR', 'CNY'))
    await person.button('Review changes').click()
    await person.sees('"currency": "CNY"')
    await person.button('Save').click()
    await person.sees(/Saved at revision/)
    expect(await client.get('/shop/config')).toBe(
      '{"currency":"CNY","limits":{"items":50,"id":12345678901234567890}}',
    )
    await person.close()
  })

  test("shows the other user's change when two users edit one key", async () => {
    await client.put('/shop/offer', 'apples')
    const [first, second] = await Promise.all([
      browser.open(server.clientUrl, '#keys?key=/shop/offer'),
      browser.open(server.clientUrl, '#keys?key=/shop/offer'),
    ])
    await second.button('Edit').click()
    await second.field('Value').fill('cherries')
    // This review becomes outdated when the first user saves.
    await second.button('Review changes').click()
    await first.button('Edit').click()
    await first.field('Value').fill('pears')
    await first.button('Review changes').click()
    await first.button('Save').click()
    await second.sees(/Someone else changed this key/)
    expect(await client.get('/shop/offer')).toBe('pears')
    await second.button('Review changes').click()
    await second.button('Overwrite').click()
    await first.sees('cherries')
    expect(await client.get('/shop/offer')).toBe('cherries')
    await first.close()
    await second.close()
  })

  test('creates, searches for and deletes keys', async () => {
    const person = await browser.open(server.clientUrl, '#keys')
    await person.link('New key').click()
    await person.field('Name').fill('/shop/carts/19')
    await person.field('Value').fill('three lemons')
    await person.button('Create').click()
    await person.sees('three lemons')
    await person.field('Also search values').check()
    await person.field('Search key names').fill('LEMON')
    await person.link('/shop/carts/19').click()
    await person.button('Delete').click()
    await person.page.getByRole('alertdialog').getByRole('button', { name: 'Delete' }).click()
    await person.sees('This key does not exist.')
    expect(await client.get('/shop/carts/19')).toBeUndefined()
    await person.close()
  })

  test('restores deleted keys from the history', async () => {
    await client.put('/lost/1', 'a treasure')
    await client.call('v3/kv/deleterange', { key: base64('/lost/1') })
    const person = await browser.open(server.clientUrl, '#history?folder=/lost/')
    await person.sees('a treasure')
    await person.button('Restore').first().click()
    await person.sees(/Restored at revision/)
    expect(await client.get('/lost/1')).toBe('a treasure')

    await client.putAll([['/lost/2', 'a second one']])
    await client.call('v3/kv/deleterange', { key: base64('/lost/'), range_end: base64('/lost0') })
    await person.page.reload()
    await person.button('Restore all 2 deleted keys').click()
    await person.sees('Wrote 2 keys.')
    expect(await client.get('/lost/2')).toBe('a second one')
    await person.close()
  })

  test('shows live changes, and holds them back while paused', async () => {
    const person = await browser.open(server.clientUrl, '#live?folder=/news/')
    await expect
      .poll(async () => {
        await client.put('/news/1', 'first')
        return await person.page.getByText('first').count()
      })
      .toBeGreaterThan(0)
    // Wait until all earlier puts are on screen.
    await client.put('/news/1', 'the last of them')
    await person.sees('the last of them')
    await person.button('Pause').click()
    await client.put('/news/2', 'second')
    await person.sees('1 new change while paused')
    expect(await person.page.getByText('second').count()).toBe(0)
    await person.button('Resume').click()
    await person.sees('second')
    await person.close()
  })

  test("shows a lock's holder, and the next one after its lease is revoked", async () => {
    const leases = [1001, 1002]
    for (const ID of leases) {
      await client.call('v3/lease/grant', { ID, TTL: 600 })
      await client.put(`/lock/${ID.toString(16)}`, '', { lease: ID })
    }
    const person = await browser.open(server.clientUrl, '#locks')
    const holder = person.page.locator('li', { hasText: 'holder' })
    await holder.getByText('lease 3e9').waitFor()
    await person.page.getByRole('row', { name: '3e9' }).getByText('Revoke').click()
    await person.page.getByRole('row', { name: '3e9' }).getByText('Revoke', { exact: true }).click()
    await holder.getByText('lease 3ea').waitFor()
    await person.close()
  })

  test('lists a service as passing, failing and then removed', async () => {
    const person = await browser.open(server.clientUrl, '#services')
    await person.sees('No services found.')
    let isWell = true
    await using web = await builtEmbed().registerService({
      endpoints: server.clientUrl,
      ...{ name: 'web', id: 'one', host: '10.0.0.1', port: 8080, ttl: 60 },
      check: () => {
        if (!isWell) throw new Error('ill')
      },
      checkInterval: 50,
    })
    const name = 'web.skydns.local one 10.0.0.1:8080'
    const row = person.page.getByRole('row', { name })
    await row.getByText('passing').waitFor()
    isWell = false
    const section = (title: string): Locator => person.page.locator('section', { hasText: title })
    await section('Failing checks').getByRole('row', { name }).waitFor()
    await row.getByText('failing ill').waitFor()
    expect(await row.count()).toBe(1)
    isWell = true
    await row.getByText('passing').waitFor()
    await web.close()
    await section('Recently removed').getByRole('row', { name }).waitFor()
    expect(await row.count()).toBe(1)
    await person.field('Domain').fill('db.skydns.local')
    await person.page.keyboard.press('Enter')
    await person.sees('No services found.')
    expect(await row.count()).toBe(0)
    await person.close()
  })

  test('opens and searches a folder with 10,000 keys', async () => {
    const count = 10_000
    await client.putAll(Array.from({ length: count }, (_, i) => [`/many/${1e6 + i}`, ''] as const))
    const person = await browser.open(server.clientUrl, '#keys?folder=/many/')
    await person.sees('10,000 keys')
    const rows = person.page.getByRole('treeitem', { name: /^10/ })
    await rows.first().waitFor()
    expect(await rows.count()).toBe(200)
    await person.row('more').click()
    await person.row('1000399').waitFor()
    await person.field('Search key names').fill('1009999')
    await person.link('/many/1009999').waitFor()
    await person.close()
  })

  test('exports a folder to a file and imports it again', async () => {
    await client.putAll([
      ['/moved/1', '=cmd()'],
      ['/moved/é', '{"a":1}'],
    ])
    const person = await browser.open(server.clientUrl, '#keys?folder=/moved/')
    const download = person.page.waitForEvent('download')
    await person.button('Export').click()
    const path = await (await download).path()
    const file = readFileSync(path, 'utf8')
    expect(JSON.parse(file)).toEqual([
      { key: '/moved/1', value: '=cmd()' },
      { key: '/moved/é', value: '{"a":1}' },
    ])
    await client.call('v3/kv/deleterange', { key: base64('/moved/1') })
    const buffer = Buffer.from(file.replace('=cmd()', 'changed'))
    const input = person.page.locator('input[type=file]')
    await input.setInputFiles({ name: 'keys.json', mimeType: 'application/json', buffer })
    await person.sees('Import 2 keys? This overwrites 1 existing key.')
    await person.page.getByRole('alertdialog').getByRole('button', { name: 'Import' }).click()
    await person.sees('Wrote 2 keys.')
    expect(await client.get('/moved/1')).toBe('changed')
    await person.close()
  })

  test('shows markup in keys and values as text', async () => {
    const person = await browser.open(server.clientUrl, '#keys')
    await person.row('<script>alert(1)').click()
    await person.sees('<img src=x onerror=alert(2)>')
    await person.close()
  })

  test('offers no editing controls when read-only', async () => {
    const readOnly = await bed.startQuorate({ args: ['--console', 'read-only'] })
    await new JsonClient(readOnly.clientUrl).put('/a', 'one')
    const person = await browser.open(readOnly.clientUrl, '#keys?key=/a', { locale: 'zh-CN' })
    await person.sees('one')
    await person.sees('只读')
    await person.button('English').click()
    await person.sees('read-only')
    for (const name of ['Edit', 'Delete']) expect(await person.button(name).count()).toBe(0)
    expect(await person.link('New key').count()).toBe(0)
    await person.close()
  })
})
