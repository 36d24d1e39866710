/** The console's API for revoking a lease as it was shown, and for finding a lost write. */

import { expect, onTestFinished, test } from 'vitest'
import { startServer } from '../../../src/embed.ts'
import { base64, JsonClient } from '../json-client.ts'
import { acceptAnyPassword } from '../../support/members/any-password.ts'

async function clientOf(settings: Parameters<typeof startServer>[0] = {}): Promise<JsonClient> {
  const server = await startServer(settings)
  onTestFinished(() => server.stop())
  const client = new JsonClient(server.endpoints[0] ?? '')
  await client.call('v3/lease/grant', { ID: 7, TTL: 600 })
  await client.put('/f/lock', '', { lease: 7 })
  return client
}

async function shownLease(client: JsonClient): Promise<object> {
  const { contents } = await client.call('ui/api/lease', { lease: '7' })
  return { lease: '7', digest: contents.digest }
}

async function enableAuth(client: JsonClient): Promise<void> {
  acceptAnyPassword()
  await client.enableAuth('/f/', '/f0')
  await client.logIn('root', 'root')
}

test('a revocation refuses a lock that was taken again, and admits a new value', async () => {
  const client = await clientOf()
  const old = await shownLease(client)
  await client.call('v3/kv/deleterange', { key: base64('/f/lock') })
  await client.put('/f/lock', '', { lease: 7 })
  expect(await client.call('ui/api/revoke', old)).toEqual({ outcome: 'changed' })
  const shown = await shownLease(client)
  await client.put('/f/lock', 'alive', { lease: 7 })
  expect(await client.call('ui/api/revoke', shown)).toEqual({ outcome: 'revoked' })
  expect(await client.call('ui/api/revoke', shown)).toEqual({ outcome: 'gone' })
})

test('a read-only console revokes no lease', async () => {
  const client = await clientOf({ console: 'read-only' })
  await expect(client.call('ui/api/revoke', await shownLease(client))).rejects.toThrow('read-only')
})

test("a reader sees a lease's keys only if it may read all, and cannot revoke it", async () => {
  const client = await clientOf()
  await enableAuth(client)
  await client.logIn('ann', 'ann')
  const shown = await shownLease(client)
  await expect(client.call('ui/api/revoke', shown)).rejects.toThrow('permission denied')
  await client.logIn('root', 'root')
  await client.put('/vault', '', { lease: 7 })
  await client.logIn('ann', 'ann')
  await expect(shownLease(client)).rejects.toThrow('permission denied')
})

test('a write is found only by its user and value, even after a later change', async () => {
  const client = await clientOf()
  await enableAuth(client)
  for (const value of ['mine', 'later']) await client.put('/f/a', value)
  const find = async (key: string, value: string): Promise<unknown> => {
    const request = { key: base64(key), value: base64(value), since: 2 }
    return (await client.call('ui/api/written', request))['written']
  }
  expect(await find('/f/a', 'mine')).toEqual({ revision: 3, count: 1 })
  expect(await find('/f/a', 'later')).toBeNull()
  await client.logIn('ann', 'ann')
  expect(await find('/f/a', 'mine')).toBeNull()
  await expect(find('/vault', '')).rejects.toThrow('permission denied')
})
