/** The forms that lead to a write: an import's folders, a cell, a new key and a folder's past. */

import { describe, expect, test } from 'vitest'
import { findChromium, isMissing, suiteName } from '../support/programs/programs.ts'
import { WriteSteps } from './write-steps.ts'

const chromium = findChromium()

describe.skipIf(isMissing(chromium))(suiteName('the forms that write', chromium), () => {
  const steps = new WriteSteps()

  test('a JSON export goes into another folder, and into a new one', async () => {
    const person = await steps.open('#keys?folder=/prod/')
    const key = '/staging/orders/1767225600000'
    await steps.choose('a.json', JSON.stringify([{ key, leased: false, value: 'paid' }]))
    await steps.dialog.getByText('/prod/1767225600000').waitFor()
    await person.field('From the file’s folder').fill('/staging')
    await person.field('Into folder').fill('/new')
    expect(await steps.inDialog('Write 1 key').isDisabled()).toBe(true)
    await person.isAccessible()
    await person.field('Into folder').press('Enter')
    await steps.dialog.getByText('/new/orders/1767225600000').waitFor()
    await steps.inDialog('Write 1 key').click()
    await person.sees('Wrote 1 key.')
    expect(await steps.client.get('/new/orders/1767225600000')).toBe('paid')
  })

  test('a cell keeps the focus when its key is deleted', async () => {
    await steps.client.put('/cell/a', 'old')
    const person = await steps.open('#keys?folder=/cell/')
    await person.button('old').click()
    await person.field('Value of /cell/a').fill('ru')
    await steps.delete('/cell/a')
    await person.sees('Someone else has deleted this key.')
    await person.page.keyboard.type('nning')
    expect(await person.field('Value of /cell/a').inputValue()).toBe('running')
    await person.button('Discard').click()
    await person.sees('This folder has no keys.')
  })

  test("New key refuses its folder's bare name, and submits on Enter", async () => {
    const person = await steps.open('#keys?new=/bare/')
    expect(await person.button('Create').isDisabled()).toBe(true)
    await person.field('Name').fill('/bare/a')
    await person.field('Name').press('Enter')
    await person.sees('Created /bare/a.')
  })

  test('a copy of a secret stays masked in its preview', async () => {
    await steps.client.put('/from/secrets/db', 'hunter2')
    await steps.client.put('/into/db', 'plain')
    const person = await steps.open('#keys?folder=/into/')
    await person.button('Compare').click()
    await person.field('Other folder').fill('/from/secrets/')
    await person.page.keyboard.press('Enter')
    await person.field('db').check()
    await steps.inDialog('Copy 1 key to /into/…').click()
    await steps.dialog.locator('details .secret').first().waitFor()
    expect(await person.page.content()).not.toContain('hunter2')
  })

  test('As it was says when its comparison is old', async () => {
    const { header } = await steps.client.call('v3/kv/put', { key: btoa('/aged/a') })
    const person = await steps.open(`#past?folder=/aged/&rev=${header.revision}`)
    await person.sees('Nothing to do')
    await steps.client.put('/aged/b', '1')
    await person.button('Refresh').click()
    await person.sees('1 key will be deleted')
  })

  test('As it was adds the last slash, and Show keeps the revision', async () => {
    const { client } = steps
    await client.putAll(['app', 'app2'].map((name) => [`/shop/${name}/a`, '1']))
    await client.put('/shop/app/a', '2')
    const person = await steps.open('#past?folder=/shop/app')
    await person.sees('1 key at that time')
    const [revision] = /&rev=\d+$/.exec(person.page.url()) ?? []
    await person.field('Folder').fill('/shop')
    await person.button('Show').click()
    await person.sees('2 keys at that time')
    expect(new URL(person.page.url()).hash).toBe(`#past?folder=%2Fshop%2F${revision}`)
  })
})
