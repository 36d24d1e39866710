/** A test file with its own server. Each test starts with it empty and can move its clock. */

import { Etcd3 } from 'etcd3'
import { startServer } from 'quorate'
import { afterAll, afterEach, expect, test } from 'vitest'

const etcd = await startServer()
const client = new Etcd3({ hosts: etcd.endpoints })
afterEach(() => etcd.clear())
afterAll(async () => {
  client.close()
  await etcd.stop()
})

test('a session expires when it is not renewed', async () => {
  await client.lease(3600, { autoKeepAlive: false }).put('session').value('alive')
  expect(await client.get('session').string()).toBe('alive')
  await etcd.advance(3_600_000)
  expect(await client.get('session').string()).toBeNull()
})

test('the next test starts with an empty server', async () => {
  expect(await client.getAll().keys()).toEqual([])
})
