/** Folder listings and searches: their details, and what a restricted user gets. */

import { afterAll, beforeAll, expect, test } from 'vitest'
import type { FolderResponse, SearchResponse } from '../../../src/console/api-types.ts'
import type { Server } from '../../../src/embed.ts'
import { builtEmbed } from '../built-embed.ts'
import { base64, JsonClient } from '../json-client.ts'

const LONG = `${'x'.repeat(3000)}needle${'y'.repeat(3000)}`

let server: Server
let root: JsonClient
let ann: JsonClient

beforeAll(async () => {
  server = await builtEmbed().startServer({ bcryptCost: 4 })
  const [url = ''] = server.endpoints
  ;[root, ann] = [new JsonClient(url), new JsonClient(url)]
  const names = [
    '/c/1',
    '/c/s/1',
    '/c/s/2',
    '/m/a',
    '/m/b',
    '/m/c',
    '/m/d/1',
    '/one',
    '/one2',
    '/z/1',
  ]
  await root.putAll(names.map((name) => [name, 'secret'] as const))
  await root.enableAuth('/c/', '/c0')
  await root.logIn('root', 'root')
  for (const [permType, key, end] of [
    ['READWRITE', '/c/s/', '/c/s0'],
    ['READ', '/m/b', '/m/d'],
    ['READ', '/one', ''],
    ['WRITE', '/z/', '/z0'],
  ] as const) {
    const perm = { permType, key: base64(key), range_end: base64(end) }
    await root.call('v3/auth/role/grant', { name: 'reader', perm })
  }
  await ann.logIn('ann', 'ann')
  const { ID: lease } = await root.call('v3/lease/grant', { TTL: 600 })
  await root.put('/v/leased', 'short', { lease })
  await root.put('/v/long', LONG)
})
afterAll(() => server.stop())

const textOf = (bytes: string): string => Buffer.from(bytes, 'base64').toString()

const list = async (client: JsonClient, prefix: string, more = {}): Promise<FolderResponse> =>
  (await client.call('ui/api/folder', { prefix: base64(prefix), ...more })) as FolderResponse

const search = async (client: JsonClient, text: string, more = {}): Promise<SearchResponse> =>
  (await client.call('ui/api/search', { text: base64(text), ...more })) as SearchResponse

test.each([
  ['', ['/c/ 3', '/m/ 2', '/one'], 6, true],
  ['/c/', ['/c/1', '/c/s/ 2'], 3, false],
  ['/m/', ['/m/b', '/m/c'], 2, true],
  ['/one', ['/one'], 1, true],
])(
  'lists and counts each readable key below "%s" once',
  async (prefix, names, count, isPartial) => {
    const response = await list(ann, prefix)
    const entries = response.entries.map((one) => [textOf(one.key), one.count].join(' ').trim())
    expect(entries).toEqual(names)
    expect(response).toMatchObject({ count, isPartial, next: null })
  },
)

test('the cursor never names a key that the user may not read', async () => {
  const { next } = await list(ann, '', { limit: 1 })
  expect(textOf(next ?? '')).toBe('/m/b')
})

test('rejects a folder that the user may only write', async () => {
  await expect(list(ann, '/z/')).rejects.toThrow('permission denied')
  await expect(search(ann, '1', { prefix: base64('/z/') })).rejects.toThrow('permission denied')
})

test('a search finds each readable key once', async () => {
  const { keys, isPartial } = await search(ann, 'secret', { inValues: true })
  expect(keys.map(textOf)).toEqual(['/c/1', '/c/s/1', '/c/s/2', '/m/b', '/m/c', '/one'])
  expect(isPartial).toBe(true)
  expect(await search(root, 'secret', { inValues: true })).toMatchObject({ isPartial: false })
})

test('details contain a short value whole, and the start of a long one', async () => {
  const { entries, revision } = await list(root, '/v/', { withDetails: true })
  expect(entries.map(({ details }) => details)).toMatchObject([
    { excerpt: base64('short'), size: 5, isLeased: true, user: 'root', revision: revision - 1 },
    { excerpt: base64('x'.repeat(512)), offset: 0, size: LONG.length, isLeased: false, revision },
  ])
  expect(entries[0]?.details?.time).toBeGreaterThan(0)
  expect((await list(root, '/v/')).entries[0]).not.toHaveProperty('details')
})

test('the excerpt of a search result contains the match', async () => {
  const { details } = await search(root, 'NEEDLE', { inValues: true })
  expect(details.map(({ excerpt }) => textOf(excerpt))).toEqual([LONG.slice(2984, 2984 + 512)])
})
