import { expect, test } from 'vitest'
import { ServiceCache } from '../../../src/discovery/client/service-cache.ts'
import { startServer } from '../../../src/embed.ts'
import { open, operator } from '../../client/library/support.ts'

const SCOPE = { service: 'web', zone: 'z' }
const entry = (port: number): string => JSON.stringify({ host: 'h', port })

async function next(source: ReturnType<ServiceCache['follow']>): Promise<string[] | undefined> {
  return (await source.next()).value?.changes.map(
    ({ type, value }) => `${type} ${value.instance?.port}`,
  )
}

test('replays what it has missed, even a deletion at the revision of a compaction', async () => {
  await using server = await startServer()
  const { endpoints } = server
  const [db, client] = [await open({ endpoints }), operator({ endpoints })]
  await db.put('/skydns/z/web/a', entry(1))
  const cache = new ServiceCache(client, [SCOPE])
  await cache.align()
  const { revision } = await db.delete('/skydns/z/web/a')
  expect(await next(cache.recover())).toEqual([])
  await client.kv.compact({ revision })
  expect(await next(cache.follow())).toEqual(['removed 1'])
})

test.each([1, 3])('recovers in a new cluster that has had %i writes', async (writes) => {
  await using server = await startServer()
  const { endpoints } = server
  const put = async (id: string, port: number) =>
    (await open({ endpoints })).put(`/skydns/z/web/${id}`, entry(port))
  for (let i = 0; i < 2; i++) await put('a', 1)
  const cache = new ServiceCache(operator({ endpoints }), [SCOPE])
  await cache.align()
  await server.clear()
  for (let i = 0; i < writes; i++) await put('b', 2)
  expect(await next(cache.recover())).toEqual(['removed 1', 'added 2'])
})

test('aligns its scopes after a revision that changes two data centers', async () => {
  await using server = await startServer()
  const { endpoints } = server
  const db = await open({ endpoints })
  await db.put('/skydns/z/web/a', entry(1))
  const cache = new ServiceCache(operator({ endpoints }), [SCOPE, { ...SCOPE, datacenter: 'far' }])
  await cache.align()
  const copy = { put: 'quorate/services/far/z/web/a', value: entry(2) }
  await db.txn({ success: [{ delete: '/skydns/z/web/a' }, copy] })
  await next(cache.follow())
  await cache.align()
  expect(cache.instances).toMatchObject([{ port: 2 }])
})

test('never reports an instance that arrives together with its mark', async () => {
  await using server = await startServer()
  const { endpoints } = server
  const db = await open({ endpoints, namespace: '/skydns/z/web/' })
  const cache = new ServiceCache(operator({ endpoints }), [SCOPE])
  await cache.align()
  const updates = cache.follow()
  const reported = async () => cache.instanceChanges((await updates.next()).value?.changes ?? [])
  await db.txn({
    success: [
      { put: 'a', value: entry(1) },
      { put: 'a.disabled', value: '{}' },
    ],
  })
  expect(await reported()).toEqual([])
  await db.txn({ success: [{ delete: 'a.disabled' }, { put: 'a', value: entry(2) }] })
  expect(await reported()).toMatchObject([{ type: 'added', value: { port: 2 } }])
  await updates.return()
})
