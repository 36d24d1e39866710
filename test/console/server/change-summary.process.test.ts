/** The summary of recent changes: its groups, its period, and what a restricted user gets. */

import { afterAll, beforeAll, expect, test } from 'vitest'
import type { ChangesResponse, KeyChanges } from '../../../src/console/changes-types.ts'
import type { Server } from '../../../src/embed.ts'
import { builtEmbed } from '../built-embed.ts'
import { base64, JsonClient } from '../json-client.ts'

const long = (port: number): string => `{"name":"${'界'.repeat(40)}","port":${port}}`
const numbered = (count: number, name: (i: number) => string): [string, string][] =>
  Array.from({ length: count }, (_, i) => [name(i), 'v'])

let server: Server
let root: JsonClient
let ann: JsonClient

beforeAll(async () => {
  server = await builtEmbed().startServer({ bcryptCost: 4 })
  const [url = ''] = server.endpoints
  ;[root, ann] = [new JsonClient(url), new JsonClient(url)]
  await root.enableAuth('/c/db/', '/c/db0')
  await root.logIn('root', 'root')
  await ann.logIn('ann', 'ann')
  await root.putAll(numbered(3000, (i) => `/sessions/${i}/data`))
  await root.putAll(numbered(98, (i) => `/c/staging/${i % 2 === 0 ? 'a' : 'b'}/${i}`))
  await root.call('v3/kv/deleterange', { key: btoa('/c/staging/'), range_end: btoa('/c/staging0') })
  for (const port of [80, 81]) await root.put('/c/db/main', long(port))
  for (const level of ['info', 'debug', 'warn']) await root.put('/c/level', level)
  await Promise.all(numbered(40, () => '/c/counter').map(([key]) => root.put(key, 'n')))
})
afterAll(() => server.stop())

async function summary(client: JsonClient, prefix = '', more = {}): Promise<ChangesResponse> {
  const request = { prefix: base64(prefix), ...more }
  return (await client.call('ui/api/changes', request)) as ChangesResponse
}

const outline = ({ groups }: ChangesResponse): string[] =>
  groups.map(({ type, prefix, keyCount }) => `${type} ${atob(prefix)} ${keyCount}`)

function linesOf({ keys }: KeyChanges): string[] {
  return keys.map(({ key, before, after, user, count }) => {
    const [from, to] = [before, after].map((one) => Buffer.from(one?.value ?? '', 'base64'))
    return `${atob(key)}: ${String(from)} → ${String(to)}, ${user}, ${count}`
  })
}

test('groups keys by folder, and sets apart large deletions and busy keys', async () => {
  const response = await summary(root, '', { withinMs: 600_000 })
  expect(outline(response)).toEqual([
    ...['folder /c/ 1', 'folder /c/db/ 1'],
    ...['deletion /c/staging/ 98', 'folder /sessions/ 3000'],
  ])
  expect(response.groups.slice(0, 2).flatMap((group) => linesOf(group as KeyChanges))).toEqual([
    '/c/level: debug → warn, root, 3',
    '/c/db/main: ","port":80} → ","port":81}, root, 2',
  ])
  expect(linesOf(response.busy)).toEqual(['/c/counter: n → n, root, 40'])
  expect(response).toMatchObject({ start: 'exact', keyCount: 3101, hasMoreGroups: false })
})

test('lists the subfolders of a large folder when it is the prefix, up to the limit', async () => {
  const response = await summary(root, '/sessions/', { limit: 7 })
  expect(response).toMatchObject({ keyCount: 3000, hasMoreGroups: true, groups: { length: 7 } })
})

test('counts only the changes in the period', async () => {
  const { groups } = await summary(root, '/c/level')
  const since = (groups[0] as KeyChanges).keys[0]?.time ?? 0
  expect(outline(await summary(root, '/c/', { since }))).toContain('folder /c/ 1')
  const later = await summary(root, '/c/level', { since: since + 1 })
  expect(later).toMatchObject({ keyCount: 0, latestTime: since })
  expect(await summary(root, '', { since: 4e12 })).toMatchObject({ start: 'future', keyCount: 0 })
})

test('shows a restricted user nothing about other keys', async () => {
  const response = await summary(ann)
  expect(outline(response)).toEqual(['folder /c/db/ 1'])
  expect(response).toMatchObject({ keyCount: 1, busy: { keyCount: 0, changeCount: 0, keys: [] } })
  await expect(summary(ann, '/sessions/')).rejects.toThrow('permission denied')
  const nobody = new JsonClient(server.endpoints[0] ?? '')
  await expect(summary(nobody)).rejects.toThrow('user name is empty')
})

test('says when a compaction has cut the period, and lists the changes that it has kept', async () => {
  await using own = await builtEmbed().startServer()
  const client = new JsonClient(own.endpoints[0] ?? '')
  for (const key of ['early', 'gone']) await client.put(key, '1')
  await client.call('v3/kv/deleterange', { key: base64('gone') })
  for (const value of ['1', '2', '3']) await client.put('k', value)
  await client.call('v3/kv/compaction', { revision: 6 })
  const response = await summary(client, '', { withinMs: 600_000 })
  expect(response).toMatchObject({ start: 'compacted', startTime: expect.any(Number) as number })
  expect(linesOf(response.groups[0] as KeyChanges)).toEqual(['k: 2 → 3, , 2', 'early:  → 1, , 1'])
})

test('names every writer of a key, in the summary and in its own history', async () => {
  const perm = { permType: 'READWRITE', key: base64('/shared') }
  await root.call('v3/auth/role/grant', { name: 'reader', perm })
  await Promise.all([root.logIn('root', 'root'), ann.logIn('ann', 'ann')])
  for (const writer of [ann, root]) await writer.put('/shared', 'v')
  const { groups } = await summary(root, '/shared')
  expect(groups).toMatchObject([{ keys: [{ count: 2, users: ['root', 'ann'] }] }])
  const { changes } = await root.call('ui/api/history', { key: base64('/shared') })
  expect(changes).toMatchObject([{ user: 'root' }, { user: 'ann' }])
})
