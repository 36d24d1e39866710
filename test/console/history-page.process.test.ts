/** The History page and the overview's recent changes, in a browser. */

import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { Server } from '../../src/embed.ts'
import { findChromium, isMissing, suiteName } from '../support/programs/programs.ts'
import { builtEmbed } from './built-embed.ts'
import { JsonClient } from './json-client.ts'
import { TestBrowser, type TestPage } from './test-page.ts'

const chromium = findChromium()

describe.skipIf(isMissing(chromium))(suiteName('the History page', chromium), () => {
  let server: Server
  let root: JsonClient
  let browser: TestBrowser

  beforeAll(async () => {
    server = await builtEmbed().startServer({ bcryptCost: 4 })
    root = new JsonClient(server.endpoints[0] ?? '')
    await root.enableAuth('/config/', '/config0')
    await root.logIn('root', 'root')
    await root.putAll(Array.from({ length: 98 }, (_, i) => [`/staging/${i % 2}/${i}`, 'v']))
    await root.call('v3/kv/deleterange', { key: btoa('/staging/'), range_end: btoa('/staging0') })
    for (const level of ['debug', '<b>warn</b>']) await root.put('/config/log-level', level)
    await Promise.all(Array.from({ length: 40 }, () => root.put('/counter', 'n')))
    browser = await TestBrowser.launch()
  })
  afterAll(async () => {
    await browser.close()
    await server.stop()
  })

  async function open(user: string, hash: string): Promise<TestPage> {
    const person = await browser.open(server.endpoints[0] ?? '', hash, { isRefused: true })
    await person.field('User').fill(user)
    await person.field('Password').fill(user)
    await person.page.keyboard.press('Enter')
    return person
  }

  test('shows one line for a key, folds busy keys, and undoes a whole deletion', async () => {
    const person = await open('root', '')
    const line = (text: string) => person.page.getByRole('listitem').filter({ hasText: text })
    await line('/config/log-level').waitFor()
    await person.page.getByRole('navigation').getByRole('link', { name: 'History' }).click()
    await person.sees('1 busy key')
    expect(await line('log-level').textContent()).toMatch(
      /^log-level\s*debug\s*→\s*<b>warn<\/b>.*\d:\d\d:\d\d\s*root\s*2 times\s*Undo$/,
    )
    expect(await line('/counter').count()).toBe(0)
    await person.page.locator('summary', { hasText: '1 busy key' }).press('Enter')
    await line('/counter').getByText('40 times').waitFor()
    await person.isAccessible()
    await line('98 keys deleted').getByRole('button', { name: 'Undo' }).click()
    await person.page
      .getByRole('dialog')
      .getByRole('button', { name: /98 keys/ })
      .click()
    await line('98 keys deleted').waitFor({ state: 'detached' })
    expect(await root.get('/staging/1/97')).toBe('v')
    await person.close()
  })

  test('keeps its filters in the address, and tells a restricted user what is hidden', async () => {
    const person = await open('ann', '#history')
    await person.link('log-level').waitFor()
    await person.sees('Your roles let you see only /config/.')
    expect(await person.page.getByText(/staging|busy|^Undo$/).count()).toBe(0)
    await person.link('Last hour').click()
    await person.page.locator('[aria-current]').getByText('Last hour').waitFor()
    await person.field('Key prefix').fill('/config/x')
    await person.page.keyboard.press('Enter')
    await person.sees('No changes in this period.')
    expect(decodeURIComponent(person.page.url())).toContain('#history?folder=/config/x&since=1h')
    await person.field('Since').fill('2999-01-01T00:00')
    await person.sees('This time is in the future.')
    expect(person.page.url()).toMatch(/since=299[89]-/)
    await person.close()
  })

  test('takes a message with a write, and shows it as text', async () => {
    const person = await open('root', '#keys?new=/why/')
    const say = (message: string) => person.field('Message (optional)').fill(message)
    await person.field('Name').fill('/why/a')
    await say('<i>新的</i> 100%')
    await person.button('Create').click()
    await person.sees('<i>新的</i> 100%')
    await person.goTo('#keys?folder=/why/')
    await person.page.getByRole('cell').getByText('<i>新的</i> 100%').waitFor()
    await person.goTo('#keys?key=/why/a')
    await person.button('Edit').click()
    await person.field('Value').fill('2')
    await person.page.keyboard.press('Control+Enter')
    await say('edited')
    await person.isAccessible()
    await person.button('Save').click()
    await person.button('Delete').click()
    await say('deleted')
    await person.page.getByRole('dialog').getByRole('button', { name: 'Delete' }).click()
    await person.goTo('#history?folder=/why/')
    const line = person.page.getByRole('listitem').filter({ hasText: /^a.*deleted$/ })
    await line.getByRole('button', { name: 'Undo' }).click()
    await say('undone')
    await person.page.getByRole('dialog').getByRole('button', { name: /1 key/ }).click()
    await person.sees('undone')
    const { changes } = await root.call('ui/api/history', { key: btoa('/why/a') })
    const messages = ['undone', 'deleted', 'edited', '<i>新的</i> 100%']
    expect(changes).toMatchObject(messages.map((message) => ({ message })))
    await person.goTo('#history?key=/why/a')
    await person.sees('edited')
    await person.close()
  })
})
