/** A watch response that the server sends in slices, on each transport. */

import { once } from 'node:events'
import { connect } from 'node:net'
import { afterAll, describe, expect, onTestFinished, test } from 'vitest'
import { GrpcClient, type Message } from '../../../support/clients/grpc-client.ts'
import { watchOver } from '../../../support/clients/watch-transports.ts'
import { TcpRelay } from '../../../support/processes/tcp-relay.ts'
import { TestBed } from '../../../support/processes/test-bed.ts'
import { until } from '../../../support/until.ts'

const KEYS = Array.from({ length: 200 }, (_, i) => `a/${1000 + i}`)
const VALUE = Buffer.alloc(50_000, 'x')
const FOLDER = { key: btoa('a/'), range_end: btoa('a0') }
const WATCH = { ...FOLDER, prev_kv: true }

const bed = new TestBed()
afterAll(() => bed.cleanUp())

async function filledServer(engine: string) {
  const server = await bed.startQuorate({ args: [`--grpc-engine=${engine}`] })
  const client = new GrpcClient(server.endpoint)
  onTestFinished(() => client.close())
  await Promise.all(KEYS.map((key) => client.ok('KV.Put', { key: btoa(key), value: VALUE })))
  return { server, client }
}

/** JSON has base64 where gRPC has bytes. */
function expectDeletions({ events }: Message): void {
  const previous = events.map(({ prev_kv: { key, value } }: Message) => [
    Buffer.from(key, 'base64').toString(),
    Buffer.from(value, 'base64').equals(VALUE),
  ])
  expect(previous).toEqual(KEYS.map((key) => [key, true]))
}

describe.each(['native', 'grpc-js'])('with the engine %s', (engine) => {
  test('a large revision is one message on each transport, and the stream goes on', async () => {
    const { server, client } = await filledServer(engine)
    const transports = ['gRPC', 'JSON', 'a WebSocket'] as const
    const streams = await Promise.all(
      transports.map((transport) => watchOver(transport, server.endpoint, [WATCH])),
    )
    await client.ok('KV.DeleteRange', FOLDER)
    await client.ok('KV.Put', { key: btoa('a/later') })
    for (const next of streams) {
      expectDeletions(await next())
      expect((await next())['events']).toHaveLength(1)
    }
  })

  test('a stop in the middle of a message tells the client to resume elsewhere', async () => {
    const { server, client } = await filledServer(engine)
    const relay = await TcpRelay.start(server.clientUrl)
    onTestFinished(() => relay.close())
    const watcher = new GrpcClient(relay.address)
    onTestFinished(() => watcher.close())
    const stream = watcher.stream('Watch.Watch', { create_request: WATCH })
    await stream.next()
    relay.freeze()
    await client.ok('KV.DeleteRange', FOLDER)
    await until('the first slice', async () => {
      const metrics = await (await fetch(`${server.clientUrl}/metrics`)).text()
      return /^etcd_debugging_mvcc_events_total [1-9]/m.test(metrics)
    })
    const other = client.stream('Watch.Watch', { create_request: { key: btoa('b') } })
    await other.next()
    const stopped = server.stop()
    await other.ended
    relay.heal()
    expect(await stream.next()).toMatchObject({ code: 14 })
    await stopped
  })
})

test('a large revision is one HTTP/1.1 chunk, for clients that parse each chunk', async () => {
  const { server, client } = await filledServer('native')
  const socket = connect(Number(new URL(server.clientUrl).port), '127.0.0.1').setEncoding('latin1')
  onTestFinished(() => void socket.destroy())
  const body = JSON.stringify({ create_request: WATCH })
  socket.write(
    `POST /v3/watch HTTP/1.1\r\nhost: 127.0.0.1\r\ncontent-length: ${body.length}\r\n\r\n${body}`,
  )
  let text = ''
  socket.on('data', (more: string) => (text += more))
  while (!text.includes('"created":true')) await once(socket, 'data')
  await client.ok('KV.DeleteRange', FOLDER)
  await until('the end of the line', () => text.endsWith(']}}\n\r\n'))
  const [size, chunk] = text.split('\r\n').slice(-3)
  expect(Number.parseInt(size!, 16)).toBe(chunk!.length)
  expectDeletions(JSON.parse(chunk!).result)
})
