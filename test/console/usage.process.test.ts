/** Quotas, memory, clients and slow requests in the console of one member with logins on. */

import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { DiagnosisResponse, MemoryResponse } from '../../src/console/api-types.ts'
import { TestBed } from '../support/processes/test-bed.ts'
import { findChromium, isMissing, suiteName } from '../support/programs/programs.ts'
import { base64, JsonClient } from './json-client.ts'
import { TestBrowser, type TestPage } from './test-page.ts'

const chromium = findChromium()
const bed = new TestBed()
let url: string
let root: JsonClient
let ann: JsonClient

beforeAll(async () => {
  const limits = ['--memory-limit=512MiB', '--quota-backend-bytes=1000000']
  // Every write is slow.
  const args = [...limits, '--bcrypt-cost=4', '--warning-unary-request-duration=1us']
  url = (await bed.startQuorate({ args })).clientUrl
  root = new JsonClient(url)
  await root.put('/large', 'x'.repeat(850_000))
  await root.put('/shop/<b>/1', 'apples')
  await root.putAll([
    ['quorate/quotas//', '{"keys":100}'],
    ['quorate/quotas//shop/<b>/', '{"keys":1}'],
    ['quorate/quotas//vault/', '{"bytes":5000}'],
  ])
  await root.enableAuth('/shop/', '/shop0')
  await root.logIn('root', 'root')
  ann = new JsonClient(url)
  await ann.logIn('ann', 'ann')
})
afterAll(() => bed.cleanUp())

test.each(['quotas', 'memory'])('api/%s needs a login', async (path) => {
  await expect(new JsonClient(url).call(`ui/api/${path}`, {})).rejects.toThrow('user name is empty')
})

test('a user sees only the quotas of folders that they may read as a whole', async () => {
  expect(await ann.call('ui/api/quotas', {})).toEqual({
    limits: [{ prefix: base64('/shop/<b>/'), unit: 'keys', used: 1, max: 1, percent: 100 }],
  })
})

test("the parts of a member's memory add up to its process", async () => {
  const { members } = (await ann.call('ui/api/memory', {})) as MemoryResponse
  const { usedBytes, programBytes, keyBytes, clientBytes, cacheBytes, otherBytes } =
    Object.values(members)[0]!
  expect(Math.min(keyBytes, clientBytes, programBytes)).toBeGreaterThan(0)
  expect(programBytes + keyBytes + clientBytes + cacheBytes + otherBytes).toBe(usedBytes)
})

test('a member records its memory without an open console', async () => {
  const { members } = (await ann.call('ui/api/memory', { withHistory: true })) as MemoryResponse
  expect(Object.values(members)[0]?.history[0]).toMatchObject({ limitBytes: 512 * 2 ** 20 })
})

test('a user who is not root learns that a folder is full, but not its name', async () => {
  const { findings } = (await ann.call('ui/api/diagnosis', {})) as DiagnosisResponse
  const problems = findings.filter(({ check }) => check === 'folders').map(({ problem }) => problem)
  expect(problems).toEqual(['A folder uses 100% of its quota.'])
})

test('a finding has the same units as the rest of the overview', async () => {
  expect(JSON.stringify(await ann.call('ui/api/diagnosis', {}))).toContain('its quota of 977 KiB')
})

describe.skipIf(isMissing(chromium))(suiteName('usage in the console', chromium), () => {
  let browser: TestBrowser
  let person: TestPage

  beforeAll(async () => {
    browser = await TestBrowser.launch()
    person = await browser.open(url, '#keys', { isRefused: true })
    await person.field('User').fill('root')
    await person.field('Password').fill('root')
    await person.button('Log in').click()
    await person.row('/shop/').waitFor()
  })
  afterAll(async () => {
    await person.close()
    await browser.close()
  })

  test('a folder shows its own quota and those of its parents', async () => {
    await person.goTo('#keys?folder=/shop/<b>/')
    await person.sees('1 of 1 key (100%)')
    expect(await person.page.locator('.quotas a').allInnerTexts()).toEqual([
      'Quota of /',
      'Quota of /shop/<b>/',
    ])
  })

  test('Sizes marks a folder that has a quota', async () => {
    await person.goTo('#keys?folder=/shop/&sizes=1')
    await person.page.getByRole('row', { name: /^<b>.*100% of quota/ }).waitFor()
    await person.isAccessible()
  })

  test('History names a quota by its folder', async () => {
    await person.goTo('#history?since=all')
    await person.link('Quota of /vault/').waitFor()
    await person.page.locator('ins', { hasText: /^5\.0 kB$/ }).waitFor()
  })

  test('the bar shows the first finding, and a finding links to the sizes', async () => {
    const { page } = person
    await person.goTo('#overview')
    await page
      .locator('.status.warn', { hasText: /of its quota of 977 KiB\. 1 more problem/ })
      .waitFor()
    await person.isAccessible()
    await page.locator('.finding', { hasText: 'The folder' }).getByRole('link').click()
    await page.getByRole('row', { name: /^1 / }).waitFor()
    expect(new URLSearchParams(new URL(page.url()).hash.slice(6)).get('folder')).toBe('/shop/<b>/')
  })

  test("a slow page of a list links to its folder, and counts only the page's keys", async () => {
    for (const key of ['/shop/a', '/shop/b', '/shop/c']) await root.put(key, '')
    const range = { key: base64('/shop/a\0'), range_end: base64('/shop0'), limit: 1 }
    await ann.call('v3/kv/range', range)
    await person.goTo('#slow?sort=took')
    await person.field('Filter by member, client, request or key').fill('ANN range')
    const row = person.page.getByRole('row', {
      name: /range \/shop\/ after \/shop\/a 1 key, 1 more in the range$/,
    })
    expect(await row.getByRole('link').getAttribute('href')).toBe('#keys?folder=%2Fshop%2F')
    expect(await person.page.locator('.slow tbody tr').count()).toBe(1)
  })

  test('a slow request shows its client and size, below a legend', async () => {
    await ann.call('v3/lease/grant', { TTL: 3600 })
    await person.goTo('#slow')
    await person.page.getByRole('row', { name: /ann 127\.0\.0\.1 leaseGrant \d+ B$/ }).waitFor()
    expect(await person.page.locator('.legend li').allInnerTexts()).toContain('disk')
    await person.isAccessible()
  })

  test('Metrics charts the memory, and shows its limit', async () => {
    await person.goTo('#metrics')
    await person.sees(/^\d+ MiB of 512 MiB memory$/)
    await person.page.locator('.memory canvas').waitFor()
  })

  test('the clients can be sorted and opened', async () => {
    const { page } = person
    await person.goTo('#clients')
    await Promise.all([
      page.waitForRequest((request) => request.postData() === '{"sort":"leases"}'),
      person.button('Leases').click(),
    ])
    // Rows come and go, so a click might hit another one.
    await person.button('root').dispatchEvent('click')
    await page.getByRole('cell', { name: /^on / }).waitFor()
    expect(new URL(page.url()).hash).toBe('#clients?sort=leases&open=root%40127.0.0.1')
  })
})
