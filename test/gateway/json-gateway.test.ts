/** The JSON API over HTTP, on an in-memory server: paths, streams, errors and limits. */

import { on, once } from 'node:events'
import { connect } from 'node:net'
import { WebSocket, type ClientOptions } from 'ws'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { until } from '../support/until.ts'
import { GatewayServer, MAX_BYTES } from './gateway-server.ts'

let server: GatewayServer
let url: string

beforeAll(async () => {
  server = await GatewayServer.start()
  url = server.url
})
afterAll(() => server.stop())

type Json = Record<string, unknown>

function post(path: string, body: object | string, headers = {}): Promise<Response> {
  const text = typeof body === 'string' ? body : JSON.stringify(body)
  return fetch(url + path, { method: 'POST', body: text, headers })
}

async function ask(
  path: string,
  body: object | string = {},
  headers = {},
): Promise<[number, Json]> {
  const response = await post(path, body, headers)
  return [response.status, (await response.json()) as Json]
}

/** Yields the JSON object on each line of a stream. */
async function* lines(response: Response): AsyncGenerator<Json> {
  let rest = ''
  for await (const chunk of response.body!) {
    rest += Buffer.from(chunk as Uint8Array).toString()
    const parts = rest.split('\n')
    rest = parts.pop() ?? ''
    for (const part of parts) yield JSON.parse(part) as Json
  }
}

async function next(stream: AsyncGenerator<Json>): Promise<Json> {
  return (await stream.next()).value as Json
}

async function metric(pattern: string): Promise<number> {
  const text = await (await fetch(`${url}/metrics`)).text()
  return Number(new RegExp(`^${pattern} (\\d+)$`, 'm').exec(text)?.[1])
}

const failure = (status: number, code: number, message: unknown): [number, Json] => [
  status,
  { error: message, code, message },
]

describe('unary calls', () => {
  test('a put is read back', async () => {
    const kv = { key: btoa('a'), value: btoa('1') }
    const [status, put] = await ask('/v3/kv/put', kv)
    expect([status, put]).toEqual([200, { header: expect.objectContaining({ raft_term: '2' }) }])
    const { revision } = put['header'] as Json
    const [, read] = await ask('/v3beta/kv/range', { key: kv.key })
    const expected = { ...kv, create_revision: revision, mod_revision: revision, version: '1' }
    expect(read).toMatchObject({ kvs: [expected], count: '1' })
  })

  test('an empty body is a request without fields', async () => {
    const [status, body] = await ask('/v3/cluster/member/list', '')
    expect([status, body['members']]).toEqual([200, [expect.objectContaining({ name: 'one' })]])
  })

  test('errors include the fields of all etcd versions', async () => {
    expect(await ask('/v3/kv/put', { value: '' })).toEqual(
      failure(400, 3, 'etcdserver: key is not provided'),
    )
    expect(await ask('/v3/kv/put', { key: 'YQ==', lease: 7 })).toEqual(
      failure(404, 5, 'etcdserver: requested lease not found'),
    )
    expect(await ask('/v3/kv/range', '{"limit":true}')).toEqual(
      failure(400, 3, 'etcdserverpb.RangeRequest.limit has to be a whole number'),
    )
  })

  test('unknown paths get 404, and wrong methods 405', async () => {
    expect(await ask('/v3/kv/get')).toEqual(failure(404, 5, 'Not Found'))
    expect(await ask('/v3/kv/range/')).toEqual(failure(404, 5, 'Not Found'))
    expect((await post('/v3alpha/kv/range', '')).status).toBe(404)
    const got = await fetch(`${url}/v3/kv/range`)
    expect([got.status, got.headers.get('allow')]).toEqual([405, 'POST'])
    expect((await fetch(`${url}/v3/kv/range`, { method: 'OPTIONS' })).status).toBe(200)
  })

  test('an oversized request is rejected, by JSON size or by protobuf size', async () => {
    const value = (bytes: number): object => ({ key: 'YQ==', value: btoa('x'.repeat(bytes)) })
    expect(await ask('/v3/kv/put', value(MAX_BYTES - 100))).toMatchObject([200, {}])
    expect(await ask('/v3/kv/put', value(MAX_BYTES))).toEqual(
      failure(429, 8, `grpc: received message larger than max (${MAX_BYTES + 7} vs. ${MAX_BYTES})`),
    )
    expect(await ask('/v3/kv/put', value(MAX_BYTES * 2))).toEqual(
      failure(429, 8, expect.stringContaining('--max-request-bytes')),
    )
  })

  test.each([
    [MAX_BYTES - 100, 200],
    [MAX_BYTES * 2, 429],
  ])('a value of %i bytes in a chunked body gets %i', async (bytes, status) => {
    const body = new Blob([
      JSON.stringify({ key: 'YQ==', value: btoa('x'.repeat(bytes)) }),
    ]).stream()
    const response = await fetch(`${url}/v3/kv/put`, { method: 'POST', body, duplex: 'half' })
    expect([response.status, await response.json()]).toMatchObject([status, {}])
  })

  test('a large response arrives intact', async () => {
    for (let i = 0; i < 8; i++) {
      await ask('/v3/kv/put', { key: btoa(`large${i}`), value: btoa(String(i).repeat(90_000)) })
    }
    const [, { kvs }] = await ask('/v3/kv/range', { key: btoa('large'), range_end: btoa('largf') })
    const values = (kvs as Json[]).map(({ value }) => atob(String(value)))
    expect(values).toEqual(Array.from({ length: 8 }, (_, i) => String(i).repeat(90_000)))
  })

  test('grpc-timeout is enforced and validated', async () => {
    const lease = await ask('/v3/lease/grant', { TTL: 60 })
    const name = btoa('lock')
    await ask('/v3/lock/lock', { name, lease: lease[1]['ID'] })
    const other = await ask('/v3/lease/grant', { TTL: 60 })
    const waiting = { name, lease: other[1]['ID'] }
    expect(await ask('/v3/lock/lock', waiting, { 'grpc-timeout': '50m' })).toEqual(
      failure(504, 4, 'context deadline exceeded'),
    )
    expect(await ask('/v3/kv/range', {}, { 'grpc-timeout': '1' })).toEqual(
      failure(400, 3, 'malformed grpc-timeout: "1"'),
    )
  })

  test('JSON calls are counted in the gRPC metrics', async () => {
    await ask('/v3/maintenance/hashkv')
    expect(await metric('grpc_server_handled_total{grpc_code="OK",grpc_method="HashKV".*}')).toBe(1)
  })
})

test("accepts lua-resty-etcd's (APISIX) requests, with all fields set and numeric enums", async () => {
  const key = btoa('/apisix/routes/1')
  const nothing = { limit: 0, revision: 0, min_mod_revision: 0, max_mod_revision: 0 }
  const plain = { serializable: false, keys_only: false, count_only: false }
  const range = { key, range_end: btoa('/apisix/routet'), sort_order: 0, sort_target: 0 }
  const created = {
    compare: [{ target: 'CREATE', key, createRevision: 0 }],
    success: [{ requestPut: { key, value: btoa('{"uri":"/"}') } }],
  }
  expect(await ask('/v3/kv/txn', created)).toMatchObject([200, { succeeded: true }])
  expect((await ask('/v3/kv/txn', created))[1]).not.toHaveProperty('succeeded')
  const [status, read] = await ask('/v3/kv/range', { ...range, ...nothing, ...plain })
  expect([status, read]).toMatchObject([200, { count: '1', kvs: [{ key }] }])
  // That client treats any response that contains this word as a failure.
  expect(JSON.stringify(read)).not.toContain('error')
})

describe('streams', () => {
  test('a watch sends its confirmation and each event on its own line', async () => {
    const key = btoa('watched')
    const response = await post('/v3/watch', { create_request: { key } })
    expect(response.headers.get('content-type')).toBe('application/json')
    const stream = lines(response)
    expect(await next(stream)).toEqual({ result: { header: expect.anything(), created: true } })
    await ask('/v3/kv/put', { key, value: btoa('1') })
    expect(await next(stream)).toMatchObject({ result: { events: [{ kv: { value: btoa('1') } }] } })
    await ask('/v3/kv/deleterange', { key })
    expect(await next(stream)).toMatchObject({ result: { events: [{ type: 'DELETE' }] } })
    expect(await metric('etcd_debugging_mvcc_watcher_total')).toBe(1)
    await stream.return(undefined) // closes the connection
    await until('the end of the watch', async () => {
      return (await metric('etcd_debugging_mvcc_watcher_total')) === 0 || undefined
    })
  })

  test('each message is one chunk that ends with a newline', async () => {
    const socket = connect(Number(new URL(url).port), '127.0.0.1')
    const body = JSON.stringify({ create_request: { key: btoa('chunks') } })
    socket.write(
      `POST /v3/watch HTTP/1.1\r\nHost: x\r\nContent-Length: ${body.length}\r\n\r\n${body}`,
    )
    let text = ''
    for await (const chunk of socket) if ((text += chunk).endsWith('\n\r\n')) break
    const [, size, message] = /\r\n\r\n([0-9a-f]+)\r\n(.*\n)\r\n$/s.exec(text) ?? []
    expect(message).toMatch(/^{"result":{.*"created":true}}\n$/)
    expect(parseInt(String(size), 16)).toBe(message?.length)
  })

  test('requests may follow each other with any whitespace or none', async () => {
    const create = (id: number): string =>
      JSON.stringify({ create_request: { key: btoa('{"\\'), watch_id: id } })
    const response = await post('/v3/watch', `${create(5)}\n\n ${create(6)}${create(7)}`)
    const stream = lines(response)
    for (const id of ['5', '6', '7']) {
      expect(await next(stream)).toMatchObject({ result: { watch_id: id, created: true } })
    }
    await stream.return(undefined)
  })

  test.each(['{}', '', '[]', '{"create_request":', '{"create_request":{"key":1}}'])(
    'a watch with the body %j is rejected immediately',
    async (body) => {
      expect((await post('/v3/watch', body)).status).toBe(400)
    },
  )

  test('a keep-alive stream responds and ends, without a TTL for an unknown lease', async () => {
    const [, { ID: id }] = await ask('/v3/lease/grant', { TTL: 60 })
    const answer = await (await post('/v3/lease/keepalive', { ID: id })).text()
    expect(answer.endsWith('\n')).toBe(true)
    expect(JSON.parse(answer)).toMatchObject({ result: { ID: id, TTL: '60' } })
    const [status, gone] = await ask('/v3/lease/keepalive', { ID: '12' })
    expect([status, gone]).toEqual([200, { result: { header: expect.anything(), ID: '12' } }])
  })

  test('an error before the first message is an ordinary error response', async () => {
    expect(
      await ask('/v3/election/observe', { name: btoa('nobody') }, { 'grpc-timeout': '20m' }),
    ).toEqual(failure(504, 4, 'context deadline exceeded'))
  })
})

describe('WebSockets', () => {
  const open = (path: string, options: ClientOptions = {}): WebSocket =>
    new WebSocket(url.replace('http', 'ws') + path, ['Bearer', 'a-token'], options)

  test('a watch exchanges one JSON object per message, without newlines', async () => {
    const socket = open('/v3/watch')
    const messages = on(socket, 'message')
    const nextMessage = async (): Promise<string> => {
      const { value } = (await messages.next()) as { value: [Buffer, boolean] }
      expect(value[1]).toBe(false)
      return String(value[0])
    }
    await once(socket, 'open')
    for (const key of [btoa('ws1'), btoa('ws2')]) {
      socket.send(JSON.stringify({ create_request: { key } }))
      expect(await nextMessage()).toMatch(/^{"result":{.*"created":true}}$/)
    }
    await ask('/v3/kv/put', { key: btoa('ws2'), value: btoa('1') })
    expect(JSON.parse(await nextMessage())).toMatchObject({
      result: { watch_id: '1', events: [{}] },
    })
    socket.send('no JSON')
    expect(JSON.parse(await nextMessage())).toMatchObject({ error: { code: 3, http_code: 400 } })
    await once(socket, 'close')
  })

  test.each([
    ['/v3/kv/range', {}, 405],
    ['/v3/none', {}, 404],
    ['/health', {}, 200],
    ['/v3/watch', { origin: 'http://evil.example' }, 403],
  ])('an upgrade of %s with %j gets %i', async (path, options, status) => {
    const socket = open(path, options)
    const [error] = (await once(socket, 'error')) as [Error]
    expect(error.message).toBe(`Unexpected server response: ${status}`)
  })
})
