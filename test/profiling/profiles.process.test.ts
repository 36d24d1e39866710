import { gunzipSync } from 'node:zlib'
import { Profile } from 'pprof-format'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { GrpcClient } from '../support/clients/grpc-client.ts'
import { TestBed, type RunningServer } from '../support/processes/test-bed.ts'
import { until } from '../support/until.ts'

const bed = new TestBed()
let server: RunningServer
let client: GrpcClient
let keyCount = 0

beforeAll(async () => {
  server = await bed.startQuorate({ args: ['--enable-pprof', '--bcrypt-cost=4'] })
  client = new GrpcClient(server.endpoint)
})
afterAll(() => {
  client.close()
  return bed.cleanUp()
})

async function get(name: string, authorization = '', { clientUrl } = server) {
  const headers = { authorization, connection: 'close' }
  const response = await fetch(`${clientUrl}/debug/pprof/${name}`, { headers })
  return { status: response.status, body: await response.arrayBuffer() }
}

async function addKeys(): Promise<void> {
  const put = () => ({ request_put: { key: Buffer.from(String(keyCount++).padEnd(500)) } })
  for (let i = 0; i < 30; i++)
    await client.ok('KV.Txn', { success: Array.from({ length: 100 }, put) })
}

test.each([
  ['profile?seconds=1', 'cpu'],
  ['heap', 'inuse_space'],
])("%s names the member's functions", async (name, type) => {
  // The profilers sample, so the load continues until they have seen it.
  const strings = await until('a function of ours', async () => {
    const [{ body }] = await Promise.all([get(name), addKeys()])
    const found = Profile.decode(gunzipSync(body)).stringTable.strings
    return found.some((text) => /^apply\w* [\w-]+\.js:\d+$/.test(text)) && found
  })
  expect(strings).toContain(type)
})

test('a member without the flag has no profiles', async () => {
  expect((await get('heap', '', await bed.startQuorate())).status).toBe(404)
})

test('with logins on, only root gets a profile', async () => {
  for (const name of ['root', 'ann']) await client.ok('Auth.UserAdd', { name, password: 'pw' })
  await client.ok('Auth.UserGrantRole', { user: 'root', role: 'root' })
  await client.ok('Auth.AuthEnable', {})
  const { token } = await client.ok('Auth.Authenticate', { name: 'root', password: 'pw' })
  expect((await get('heap', token)).status).toBe(200)
  expect((await get('heap', `Basic ${btoa('root:pw')}`)).status).toBe(200)
  for (const name of ['heap', 'profile?seconds=1']) {
    expect((await get(name)).status).toBe(401)
    expect((await get(name, `Basic ${btoa('ann:pw')}`)).status).toBe(403)
  }
  expect((await get('heap', `Basic ${btoa('root:wrong')}`)).status).toBe(400)
})
