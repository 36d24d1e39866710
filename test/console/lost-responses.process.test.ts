/** After a lost response, the console reports what really happened, and keeps the Undo. */

import type { Route } from 'playwright-core'
import { describe, expect, test } from 'vitest'
import { findChromium, isMissing, suiteName } from '../support/programs/programs.ts'
import { WriteSteps } from './write-steps.ts'

const chromium = findChromium()

const loseResponse = (route: Route): Promise<void> => route.fetch().then(() => route.abort())
/** A browser does this by itself if a reused connection breaks. */
const repeatRequest = (route: Route): Promise<void> => route.fetch().then(() => route.continue())

describe.skipIf(isMissing(chromium))(suiteName('lost responses', chromium), () => {
  const steps = new WriteSteps()

  async function undo(toast: string, confirm: string): Promise<void> {
    await steps.person.page.locator('.toast', { hasText: toast }).getByText('Undo').click()
    await steps.inDialog(confirm).click()
    await steps.person.sees(/^Reverted \d+ keys?\./)
    await steps.inDialog('Close').click()
  }

  async function saveInCell(
    folder: string,
    handle: (route: Route) => Promise<void>,
  ): Promise<void> {
    await steps.client.put(`${folder}a`, 'old')
    const person = await steps.open(`#keys?folder=${folder}`)
    await person.button('old').click()
    await person.field(`Value of ${folder}a`).fill('new')
    await steps.once('kv/txn', handle)
    await person.page.keyboard.press('Enter')
  }

  test.each([
    ['whose response is lost', '/lost/', loseResponse],
    ['whose request is lost', '/unsent/', (route: Route) => route.abort()],
    ['that is sent twice', '/twice/', repeatRequest],
  ])('a save %s is confirmed, and can be undone', async (_, folder, handle) => {
    await saveInCell(folder, handle)
    await undo(`Saved ${folder}a.`, 'Revert 1 key')
    expect(await steps.client.get(`${folder}a`)).toBe('old')
  })

  test("a lost save does not claim someone else's change", async () => {
    await saveInCell('/other/', (route) =>
      steps.client.put('/other/a', 'theirs').then(() => route.abort()),
    )
    await steps.person.sees('Not saved. Someone else changed this key to theirs')
  })

  test('a new key and both kinds of deletion keep their Undo', async () => {
    const person = await steps.open('#keys?new=/kept/')
    await person.field('Name').fill('/kept/a')
    await steps.once('kv/txn', loseResponse)
    await person.field('Name').press('Enter')
    await person.page.locator('.toast', { hasText: 'Created /kept/a.' }).getByText('Undo').waitFor()

    await person.button('Delete').click()
    await steps.once('kv/txn', loseResponse)
    await steps.inDialog('Delete 1 key').click()
    await undo('Deleted /kept/a.', 'Revert 1 key')

    await steps.client.put('/kept/b', '1')
    await person.goTo('#keys?folder=/kept/')
    await person.button('Delete all').click()
    await person.field('Type /kept/ to confirm').fill('/kept/')
    await steps.once('kv/txn', loseResponse)
    await steps.inDialog('Delete 2 keys').click()
    await undo('Deleted 2 keys.', 'Revert 2 keys')
    expect(await steps.count('/kept/')).toBe(2)
  })

  test('a large import and its revert count every key, and can be undone', async () => {
    const person = await steps.open('#keys?folder=/large/')
    await steps.choose('a.env', Array.from({ length: 300 }, (_, i) => `K${i}=1\n`).join(''))
    await steps.once('api/revert', loseResponse)
    await steps.inDialog('Write 300 keys').click()
    await person.sees('Wrote 300 keys.')
    await steps.inDialog('Undo').click()
    await steps.once('api/revert', repeatRequest)
    await steps.inDialog('Delete 300 keys').click()
    await person.sees('Reverted 300 keys.')
    await steps.inDialog('Undo this revert').click()
    await steps.inDialog('Revert 300 keys').click()
    await person.sees('Reverted 300 keys.')
    expect(await steps.count('/large/')).toBe(300)
  })
})
