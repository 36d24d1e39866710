import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import type { ServiceListing } from '../../src/discovery/service-listing.ts'
import { callerOf } from '../support/clients/direct-calls.ts'
import { GatewayServer } from '../gateway/gateway-server.ts'

let server: GatewayServer
beforeAll(async () => {
  server = await GatewayServer.start()
  await put('web/one', '{"host":"10.0.0.1","port":80}')
  await put('web/two', '{"host":"fd00::2","port":81}')
  await put('db/one', '{"host":"10.0.0.3","port":5432,"weight":7}')
})
afterAll(() => server.stop())

async function put(path: string, value: string): Promise<void> {
  const key = Buffer.from(`/skydns/local/skydns/${path}`)
  await callerOf(server.server)('KV.Put', { key, value: Buffer.from(value) })
}

async function get(path: string): Promise<unknown> {
  const response = await fetch(server.url + path)
  return response.json()
}

test('lists the instances of one service and of all', async () => {
  const one = { service: 'web', id: 'one', host: '10.0.0.1', port: 80 }
  expect(await get('/services?name=web')).toMatchObject({
    revision: 4,
    instances: [one, { id: 'two' }],
  })
  expect(await get('/services')).toMatchObject({
    instances: [{ service: 'db', weight: 7 }, {}, {}],
  })
  expect(await get('/services?name=web.skydns.local&zone=')).toMatchObject({
    instances: [{ service: 'web.skydns.local', id: 'one' }, { id: 'two' }],
  })
  expect(await get('/services?zone=elsewhere')).toEqual({
    revision: 4,
    instances: [],
    failing: [],
  })
})

test('lists targets for Prometheus', async () => {
  expect(await get('/services/prometheus?name=web')).toEqual([
    {
      targets: ['10.0.0.1:80'],
      labels: { __meta_quorate_service: 'web', __meta_quorate_instance: 'one' },
    },
    {
      targets: ['[fd00::2]:81'],
      labels: { __meta_quorate_service: 'web', __meta_quorate_instance: 'two' },
    },
  ])
})

test('a request with a revision waits for a later change or for its timeout', async () => {
  expect(await get('/services?name=new&revision=4&wait=10ms')).toMatchObject({ instances: [] })
  const changed = get('/services?name=new&revision=4&wait=10m')
  await put('new/one', '{"host":"10.0.0.9"}')
  expect(await changed).toMatchObject({ revision: 5, instances: [{ host: '10.0.0.9' }] })
  // It returns immediately if the change has already happened.
  expect(await get('/services?name=new&revision=4&wait=10m')).toMatchObject({ revision: 5 })
  expect(await get('/services?revision=x')).toMatchObject({ code: 3 })
})

test('a refused request does not wait for its timeout', async () => {
  const started = vi.spyOn(globalThis, 'setTimeout')
  const cleared = vi.spyOn(globalThis, 'clearTimeout')
  const headers = { 'grpc-metadata-client-api-version': '\xff' }
  const answer = await fetch(`${server.url}/services?revision=4&wait=9m`, { headers })
  expect(answer.status).toBe(400)
  const at = started.mock.calls.findIndex(([, ms]) => ms === 9 * 60_000)
  expect(cleared).toHaveBeenCalledWith(started.mock.results[at]?.value)
  vi.restoreAllMocks()
})

test('lists the instances of another data center, or of all with this one first', async () => {
  const sections = [{ from: '/skydns/', to: 'quorate/services/dc2/' }]
  const mark = { sections, position: { revision: 1 }, inStepAt: Date.now() - 100_000 }
  const entry = Buffer.from('{"host":"10.2.0.1","port":80}')
  const key = Buffer.from('quorate/services/dc2/local/skydns/web/far')
  const call = callerOf(server.server)
  await call('KV.Put', {
    key: Buffer.from('quorate/import/1'),
    value: Buffer.from(JSON.stringify(mark)),
  })
  await call('KV.Put', { key, value: entry })
  const check = { status: 'passing', output: 'it serves', since: '2026-01-31T12:00:00.000Z' }
  const critical = { ...check, status: 'critical' }
  for (const [id, said] of Object.entries({ far: check, ill: critical })) {
    const value = Buffer.from(JSON.stringify({ host: '10.2.0.1', port: 80, check: said }))
    const path = `quorate/service-checks/dc2/local/skydns/web/${id}`
    await call('KV.Put', { key: Buffer.from(path), value })
  }
  const far = { service: 'web', id: 'far', datacenter: 'dc2', check }
  const answer = (await get('/services?name=web&dc=dc2')) as { readonly revision: number }
  expect(answer).toMatchObject({
    datacenters: [{ name: 'dc2' }],
    instances: [far],
    failing: [{ id: 'ill', datacenter: 'dc2', check: critical }],
  })
  expect(JSON.stringify(answer)).toMatch(/"lagSeconds":1\d\d,/)
  const changed = get(`/services?name=web&dc=all&revision=${answer.revision}&wait=10m`)
  await call('KV.Put', { key, value: entry })
  expect(await changed).toMatchObject({ instances: [{ id: 'one' }, { id: 'two' }, far] })
  expect(await get('/services?name=web&dc=dc1')).toEqual(await get('/services?name=web'))
  expect(await get('/services/datacenter')).toEqual({ name: 'dc1' })
  expect(await get('/services?dc=dc3')).toMatchObject({
    message: 'no services are copied from "dc3"; known: dc2',
  })
  expect(await get('/services/prometheus?name=web&dc=dc2')).toMatchObject([
    { labels: { __meta_quorate_datacenter: 'dc2' } },
  ])
})

test('includes check results, even for unlisted instances', async () => {
  const check = { status: 'critical', output: 'HTTP status 503', since: '2026-01-31T12:00:00.000Z' }
  const passing = { ...check, status: 'passing' }
  const call = callerOf(server.server)
  for (const [id, said] of Object.entries({ ill: check, well: passing, odd: { status: 'x' } })) {
    const value = Buffer.from(JSON.stringify({ host: '10.0.0.5', port: 1, check: said }))
    await call('KV.Put', { key: Buffer.from(`quorate/checks/local/skydns/seen/${id}`), value })
  }
  await put('seen/well', '{"host":"10.0.0.5","port":1}')
  const ill = { service: 'seen', id: 'ill', host: '10.0.0.5', port: 1, check }
  const instances = [{ id: 'well', check: passing }]
  expect(await get('/services?name=seen')).toMatchObject({ instances, failing: [ill] })
  const found = await get('/services?name=seen&passing')
  expect(found).toMatchObject({ instances })
  expect(found).not.toHaveProperty('failing')
})

test('does not list zone records or reverse names as services', async () => {
  const call = callerOf(server.server)
  const instances = async (): Promise<unknown> => Object(await get('/services?zone=')).instances
  const before = await instances()
  for (const path of ['local/skydns/dns/ns/a', 'arpa/in-addr/10/0/0/1']) {
    const value = Buffer.from('{"host":"10.0.0.53"}')
    await call('KV.Put', { key: Buffer.from(`/skydns/${path}`), value })
  }
  expect(await instances()).toEqual(before)
})

test('selects the instances that have every given tag and pair', async () => {
  await put('tagged/a', '{"host":"h","tags":["eu","canary"],"meta":{"app.io/v-é":"2"}}')
  await put('tagged/b', '{"host":"h","tags":["eu"],"meta":{"app.io/v-é":"1"}}')
  await put('tagged/c', '{"host":"h"}')
  const ids = async (query: string): Promise<string> => {
    const { instances } = (await get(`/services?name=tagged&${query}`)) as ServiceListing
    return instances.map(({ id }) => id).join('')
  }
  const queries = ['tag=', 'tag=eu', 'tag=eu&tag=canary', 'tag=e', 'meta=app.io/v-é=1']
  expect(await Promise.all(queries.map(ids))).toEqual(['abc', 'ab', 'a', '', 'b'])
  expect(await get('/services?meta=v')).toMatchObject({ code: 3 })
  expect(await get('/services/prometheus?tag=canary')).toMatchObject([
    {
      labels: {
        __meta_quorate_tags: ',eu,canary,',
        __meta_quorate_service_metadata_app_io_v__: '2',
      },
    },
  ])
})
