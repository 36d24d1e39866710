/** A test file with its own server. Each test starts with it empty and can move its clock. */

import { startServer } from 'quorate'
import { connect } from 'quorate/client'
import { afterAll, afterEach, expect, test } from 'vitest'

const etcd = await startServer()
const db = await connect({ endpoints: etcd.endpoints })
afterEach(() => etcd.clear())
afterAll(async () => {
  await db.close()
  await etcd.stop()
})

test('a session expires when it is not renewed', async () => {
  await db.put('user', 'ann')
  await db.put('session', 'alive', { lease: await db.lease({ ttl: 3600 }) })
  expect((await db.get('session')).value).toBe('alive')
  await etcd.advance(3_600_000)
  expect(await db.get('session')).toBeUndefined()
})

test('the next test starts with an empty server', async () => {
  expect(await db.get('user')).toBeUndefined()
})
