/** Test files can share one server for the whole run, each under its own prefix. */

import { connect } from 'quorate/client'
import { afterAll, expect, inject, test } from 'vitest'

const db = await connect({ endpoints: inject('etcdEndpoints') })
afterAll(() => db.close())

test('a key can be read after it is put', async () => {
  await db.put('shared-server/greeting', 'hello')
  expect((await db.get('shared-server/greeting')).value).toBe('hello')
})
