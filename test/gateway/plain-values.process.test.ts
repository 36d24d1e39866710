import { get } from 'node:http'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { Server } from '../../src/embed.ts'
import { builtEmbed } from '../console/built-embed.ts'
import { base64, JsonClient } from '../console/json-client.ts'

let server: Server
let url: string
let client: JsonClient

beforeAll(async () => {
  server = await builtEmbed().startServer({ bcryptCost: 4 })
  url = `${server.endpoints[0]}/kv/`
  client = new JsonClient(server.endpoints[0]!)
  await client.putAll([
    ['/c/page', '<script>alert(1)</script>'],
    ['/c/db/é port', '010'],
    ['both', 'bare'],
    ['/both', 'slashed'],
  ])
})
afterAll(() => server.stop())

const textOf = async (path: string, headers = {}): Promise<string> =>
  (await fetch(url + path, { headers })).text()

async function untilWatched(key: string): Promise<void> {
  await expect
    .poll(async () => (await client.call('ui/api/watchers', { key: base64(key) }))['count'])
    .toBe(1)
}

test('a 304 has no Content-Length', async () => {
  const etag = (await fetch(`${url}both`)).headers.get('etag')!
  const { status, headers } = await fetch(`${url}both`, { headers: { 'if-none-match': etag } })
  expect([status, headers.get('content-length')]).toEqual([304, null])
})

test("takes a name and a password, with that user's permissions", async () => {
  await using own = await builtEmbed().startServer({ bcryptCost: 4 })
  const root = new JsonClient(own.endpoints[0]!)
  const read = async (path: string, login: string): Promise<string> => {
    const headers = { authorization: `Basic ${btoa(login)}` }
    return (await fetch(`${own.endpoints[0]}/kv/${path}`, { headers })).text()
  }
  await root.put('/c/a', 'old')
  expect(await read('c/a', 'proxy:password')).toBe('old')
  await root.enableAuth('/c/', '/c0')
  await root.logIn('root', 'root')
  expect(await read('c/a', 'ann:wrong')).toContain('authentication failed')
  expect(await read('other', 'ann:ann')).toContain('permission denied')
  const waiting = read('c/a?revision=2&wait=10m', 'ann:ann')
  await expect
    .poll(() => root.call('ui/api/watchers', { key: base64('/c/a') }))
    .toMatchObject({ watches: [{ user: 'ann' }] })
  await root.put('/c/a', 'new')
  expect(await waiting).toBe('new')
})

test('serves a value as plain text, and a folder as nested JSON', async () => {
  const response = await fetch(`${url}c/page`)
  expect(await response.text()).toBe('<script>alert(1)</script>')
  expect(Object.fromEntries(response.headers)).toMatchObject({
    'content-type': 'text/plain; charset=utf-8',
    'x-content-type-options': 'nosniff',
  })
  expect(JSON.parse(await textOf('c/'))).toEqual({
    db: { 'é port': '010' },
    page: expect.any(String),
  })
  expect(await Promise.all(['c/db/é port', 'both', '/both'].map((path) => textOf(path)))).toEqual([
    '010',
    'bare',
    'slashed',
  ])
  const statuses = [
    fetch(`${url}absent`),
    fetch(`${url}both?wait=x`),
    fetch(`${url}both`, { method: 'PUT' }),
    fetch(`${url}both`, { method: 'HEAD' }),
  ]
  expect((await Promise.all(statuses)).map(({ status }) => status)).toEqual([404, 400, 405, 200])
})

test('waits for a change after a revision, also of a key that does not exist yet', async () => {
  const revision = (await fetch(`${url}later`)).headers.get('quorate-revision')
  const waiting = textOf(`later?revision=${revision}`)
  await untilWatched('/later')
  await client.put('/later', 'here')
  expect(await waiting).toBe('here')
})

test('does not wait for a revision from before a restore', async () => {
  expect(await textOf('c/db/é port?revision=999999&wait=10m')).toBe('010')
})

test('refuses a folder whose nesting would take long to write', async () => {
  await client.putAll(Array.from({ length: 800 }, (_, i) => [`/deep/${i}${'/a'.repeat(62)}`, '']))
  expect((await fetch(`${url}deep/`, { method: 'HEAD' })).status).toBe(200)
  await client.putAll(Array.from({ length: 7 }, (_, i) => [`/deep/x${i}${'/a'.repeat(62)}`, '']))
  expect(await textOf('deep/')).toContain('50,000 slashes')
})

test('answers 304 for a known ETag, or waits until the contents differ', async () => {
  const headers = { 'if-none-match': (await fetch(`${url}both`)).headers.get('etag')! }
  expect((await fetch(`${url}both`, { headers })).status).toBe(304)
  expect((await fetch(`${url}both?wait=1ms`, { headers })).status).toBe(304)
  const waiting = textOf('both?wait=5m', headers)
  await untilWatched('both')
  await client.put('both', 'bare')
  await client.put('both', 'new')
  expect(await waiting).toBe('new')
})

test('refuses a page whose name was pointed at this machine', async () => {
  const statusAs = (host: string): Promise<unknown> =>
    new Promise((resolve) =>
      get(`${url}both`, { headers: { host } }, (response) => resolve(response.resume().statusCode)),
    )
  expect([await statusAs('rebound.example'), await statusAs('localhost')]).toEqual([421, 200])
})

test("applies the caller's permissions", async () => {
  await client.enableAuth('/c/', '/c0')
  const { token } = await client.call('v3/auth/authenticate', { name: 'ann', password: 'ann' })
  const statusOf = async (path: string, authorization = ''): Promise<number> =>
    (await fetch(url + path, { headers: { authorization } })).status
  expect([
    await statusOf('c/page'),
    await statusOf('c/page', token),
    await statusOf('both', token),
  ]).toEqual([401, 200, 403])
})
