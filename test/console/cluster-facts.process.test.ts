/** The pages about the cluster report what is so. */

import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { MemberResponse, SlowResponse } from '../../src/console/api-types.ts'
import type { Server } from '../../src/embed.ts'
import { findChromium, isMissing, suiteName } from '../support/programs/programs.ts'
import { builtEmbed } from './built-embed.ts'
import { base64, JsonClient } from './json-client.ts'
import { TestBrowser } from './test-page.ts'

const chromium = findChromium()
let server: Server
let url: string
let client: JsonClient

beforeAll(async () => {
  server = await builtEmbed().startServer()
  ;[url = ''] = server.endpoints
  client = new JsonClient(url)
  await client.put('/a/long/name', '12345')
})
afterAll(() => server.stop())

test('the largest values are measured without their keys', async () => {
  const { values } = await client.call('ui/api/traffic', {})
  expect(values).toEqual([{ key: base64('/a/long/name'), bytes: 5 }])
})

test('times returns the times of up to 2,000 revisions, and null for an unknown one', async () => {
  const ask = (revisions: number[]): Promise<unknown> => client.call('ui/api/times', { revisions })
  expect(await ask([2, 99])).toEqual({ times: [expect.any(Number), null] })
  expect(await ask(Array<number>(2000).fill(2))).toHaveProperty('times.length', 2000)
  await expect(ask(Array<number>(2001).fill(2))).rejects.toThrow('at most 2000')
})

test('services accepts the labels of a DNS name, and no longer ones', async () => {
  const ask = (length: number): Promise<unknown> =>
    client.call('ui/api/services', {
      prefix: base64('/skydns/'),
      labels: base64('a'.repeat(length)),
    })
  expect(await ask(255)).toHaveProperty('instances', [])
  await expect(ask(256)).rejects.toThrow('labels is longer than 255 bytes')
})

describe.skipIf(isMissing(chromium))(suiteName('facts about the cluster', chromium), () => {
  let browser: TestBrowser

  beforeAll(async () => {
    browser = await TestBrowser.launch()
  })
  afterAll(() => browser.close())

  test('an unreachable member is not called up to date', async () => {
    const state = (await client.call('ui/api/member', {})) as MemberResponse
    const own = { ...state.members[0]!, lag: 0 }
    const members = [own, { ...own, id: 'dead', name: 'dead', isReachable: false }]
    const person = await browser.open(url, '#raft')
    await person.page.route('**/api/member', (route) =>
      route.fulfill({ json: { ...state, members } }),
    )
    await person.goTo('#overview')
    await person.page.locator('.member.bad').waitFor()
    const current = person.page.locator('.member', { hasText: 'up to date' })
    expect(await current.locator('h3').allTextContents()).toEqual([own.name])
    await person.close()
  })

  test('the filter "timed out" finds the requests with that badge', async () => {
    const call = { member: 'a', time: 1, tookMs: 7000, stages: {} }
    const calls = [
      { ...call, about: { request: 'put', key: '/failed', error: 'timeout' } },
      { ...call, about: { request: 'put', key: '/slow' } },
    ]
    const json: SlowResponse = { memberId: 'a', calls, missing: [] }
    const person = await browser.open(url, '#raft')
    await person.page.route('**/api/slow', (route) => route.fulfill({ json }))
    await person.goTo('#slow?q=timed+out')
    await person.link('/failed').waitFor()
    expect(await person.link('/slow').count()).toBe(0)
    await person.close()
  })
})
