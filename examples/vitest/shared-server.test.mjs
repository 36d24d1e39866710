/** Test files can share one server for the whole run, each under its own prefix. */

import { Etcd3 } from 'etcd3'
import { afterAll, expect, inject, test } from 'vitest'

const client = new Etcd3({ hosts: inject('etcdEndpoints') })
const own = client.namespace('shared-server/')
afterAll(() => client.close())

test('a key can be read after it is put', async () => {
  await own.put('greeting').value('hello')
  expect(await own.get('greeting').string()).toBe('hello')
})
