/**
 * Asks the console an operator's six most urgent questions, on three busy members with logins on,
 * and checks every page with axe. It saves a wide and a narrow screenshot of each.
 */

import { join } from 'node:path'
import type { Locator } from 'playwright-core'
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest'
import type { Cluster, Member } from '../../src/embed.ts'
import { ROOT } from '../docs/pages.ts'
import { findChromium, isMissing, suiteName } from '../support/programs/programs.ts'
import { builtEmbed } from './built-embed.ts'
import { base64, JsonClient } from './json-client.ts'
import { TestBrowser, type TestPage } from './test-page.ts'

const chromium = findChromium()
const SCREENSHOTS = join(ROOT, 'dist-bench', 'console-tour')
const WRITE_EVERY_MS = 50
const WIDE = { width: 1100, height: 800 }
const NARROW = { width: 390, height: 800 }
const STAGING = { key: base64('/config/staging/'), range_end: base64('/config/staging0') }

/** Each page's address, and a text that appears once it has loaded. */
const PAGES = [
  ['overview', '', 'log-level'],
  ['keys', '?folder=/config/', 'sessions'],
  ['history', '', '1 busy key'],
  ['live', '', '/counter'],
  ['locks', '', 'worker-b'],
  ['services', '', '10.0.0.1:8080'],
  ['metrics', '', 'Largest values'],
  ['clients', '', '127.0.0.1'],
  ['raft', '', 'Match index'],
  ['slow', '', 'sets the threshold'],
  ['access', '?key=/config/log-level', 'reader'],
  ['past', '?folder=/config/staging/', 'keys at that time'],
] as const

describe.skipIf(isMissing(chromium))(suiteName('a tour of the console', chromium), () => {
  let cluster: Cluster
  let leader: Member
  let served: Member
  let other: Member
  let root: JsonClient
  let browser: TestBrowser
  let person: TestPage
  let writer: NodeJS.Timeout

  beforeAll(async () => {
    const starting = builtEmbed().startCluster(3, { bcryptCost: 4 })
    ;[cluster, browser] = await Promise.all([starting, TestBrowser.launch()])
    leader = await cluster.leader()
    ;[served, other] = cluster.members.filter((one) => one !== leader) as [Member, Member]
    root = new JsonClient(urlOf(leader))
    await root.enableAuth('/config/', '/config0')
    await root.logIn('root', 'root')
    await fill(root)
    // Writes fail while a test keeps the cluster from having a leader.
    const write = (): void => void root.put('/counter', String(Date.now())).catch(() => {})
    writer = setInterval(write, WRITE_EVERY_MS)

    person = await browser.open(urlOf(served), '', { isRefused: true })
    await person.field('User').fill('root')
    await person.field('Password').fill('root')
    await person.page.keyboard.press('Enter')
    await person.page.getByRole('heading', { name: 'Overview' }).waitFor()
  })
  afterEach(() => cluster.heal())
  afterAll(async () => {
    clearInterval(writer)
    try {
      await person.close()
    } finally {
      await Promise.all([browser.close(), cluster.stop()])
    }
  })

  const urlOf = (member: Member): string => member.endpoints[0] ?? ''
  const line = (text: string): Locator =>
    person.page.getByRole('listitem').filter({ hasText: text })
  const menu = (name: string): Locator =>
    person.page.getByRole('navigation').getByRole('link', { name })

  async function openFirstPage(): Promise<void> {
    await person.page.setViewportSize(WIDE)
    await person.goTo('#')
  }

  /** Clicks what a person sees without scrolling. Playwright alone would scroll to anything. */
  async function click(target: Locator): Promise<void> {
    await expectOnScreen(target)
    await target.click()
  }

  async function expectOnScreen(target: Locator): Promise<void> {
    await target.waitFor()
    const box = await target.boundingBox()
    expect(box?.y).toBeGreaterThanOrEqual(0)
    expect(box?.y).toBeLessThan(WIDE.height)
  }

  test.each(PAGES)('the %s page is accessible, and fits a phone', async (name, query, text) => {
    const { page } = person
    await page.setViewportSize(WIDE)
    await person.goTo(`#${name}${query}`)
    await page.getByRole('main').getByText(text).filter({ visible: true }).first().waitFor()
    if (name === 'metrics') await page.locator('canvas').first().waitFor()
    // On a slow machine, a growing list makes axe slower, which lets the list grow further.
    if (name === 'live') await person.button('Pause').click()
    await page.screenshot({ path: join(SCREENSHOTS, `${name}-wide.png`) })
    await person.isAccessible()
    await page.setViewportSize(NARROW)
    await page.screenshot({ path: join(SCREENSHOTS, `${name}-narrow.png`) })
    await person.isAccessible()
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(NARROW.width)
  })

  test('shows the changes of the last ten minutes after one click', async () => {
    await openFirstPage()
    await click(menu('History'))
    await person.page.locator('[aria-current]').getByText('Last 10 minutes').waitFor()
    await expect.poll(() => line('log-level').textContent()).toMatch(/debug\s*→\s*warn.*root/)
  })

  test("names a lock's holder on the first page", async () => {
    await openFirstPage()
    await expectOnScreen(line('/locks/deploy').getByText('worker-a'))
    expect(await line('/locks/deploy').textContent()).toMatch(/127\.0\.0\.1.*root.*1 waiting/)
  })

  test('restores a deleted folder after two clicks', async () => {
    await openFirstPage()
    await click(line('98 keys deleted').getByRole('button', { name: 'Undo' }))
    await click(person.button('Revert 98 keys'))
    await person.sees('Reverted 98 keys.')
    await person.page.keyboard.press('Escape')
    expect(await root.call('v3/kv/range', { ...STAGING, count_only: true })).toMatchObject({
      count: '98',
    })
  })

  test('shows whether a user may write a key after two clicks', async () => {
    await openFirstPage()
    await click(menu('Access'))
    await click(person.page.locator('#checked-key'))
    await person.page.keyboard.type('/config/log-level')
    const verdicts = person.page.locator('table.access tr', { hasText: 'ann' })
    await expect.poll(() => verdicts.first().textContent()).toMatch(/^annyes.*reader.*no/i)
  })

  test("shows how far a member is behind on a follower's first page", async () => {
    cluster.partition([other])
    await openFirstPage()
    const card = person.page.locator('.member', { hasText: other.name })
    await expectOnScreen(card.getByText(/^\d{2,} entries behind/))
    await person.page.screenshot({ path: join(SCREENSHOTS, 'behind.png') })
  })

  test('explains on the first page why writes wait', async () => {
    cluster.partition([leader], [served], [other])
    await openFirstPage()
    await person.sees(/No leader is known to .* There is no connection to/)
    await person.page.screenshot({ path: join(SCREENSHOTS, 'no-leader.png') })
    await person.isAccessible()
  })
})

/** Writes 20,000 keys, a lock with a waiter, a service, a changed key and a deleted folder. */
async function fill(root: JsonClient): Promise<void> {
  const keys = (prefix: string, length: number): [string, string][] =>
    Array.from({ length }, (_, i) => [`${prefix}${i}`, `value ${i}`])
  await root.putAll(keys('/sessions/', 20_000))
  await root.putAll(keys('/config/staging/flag-', 98))
  await root.put('/skydns/local/skydns/web/one', '{"host":"10.0.0.1","port":8080}')
  for (const [ID, name] of [
    [1001, 'worker-a'],
    [1002, 'worker-b'],
  ] as const) {
    await root.call('v3/lease/grant', { ID, TTL: 3600 })
    await root.put(`/locks/deploy/${ID.toString(16)}`, name, { lease: ID })
  }
  for (const level of ['debug', 'warn']) await root.put('/config/log-level', level)
  await root.call('v3/kv/deleterange', STAGING)
}
