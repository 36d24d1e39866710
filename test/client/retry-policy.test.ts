/** Tests which calls the client retries, against servers with scripted failures. */

import { once } from 'node:events'
import { createServer, type ServerHttp2Stream } from 'node:http2'
import type { AddressInfo } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { EtcdClient, type ClientOptions } from '../../src/client/etcd-client.ts'
import {
  AuthService,
  KVService,
  MaintenanceService,
  WatchService,
} from '../../src/codec/etcdserverpb.ts'
import { STATUS } from '../../src/rpc/status.ts'
import { PATIENCE_MS } from '../support/patience.ts'

type Outcome = readonly [code: number, message: string] | 'reset' | 'silence'

const OK: Outcome = [STATUS.OK, '']
const NO_LEADER: Outcome = [STATUS.UNAVAILABLE, 'etcdserver: no leader']
const LEARNER: Outcome = [STATUS.FAILED_PRECONDITION, 'etcdserver: rpc not supported for learner']
const OLD_TOKEN: Outcome = [STATUS.UNAUTHENTICATED, 'etcdserver: invalid auth token']
const EMPTY = new Uint8Array()
const [RANGE, PUT] = [KVService.range.path, KVService.put.path]
const USER = { name: 'root', password: 'secret' }

function answer(stream: ServerHttp2Stream, outcome: Outcome): void {
  stream.on('error', () => undefined)
  if (outcome === 'silence') return
  if (outcome === 'reset') return stream.session?.destroy()
  const [code, message] = outcome
  stream.respond({ ':status': 200 }, { waitForTrailers: true })
  stream.on('wantTrailers', () =>
    stream.sendTrailers({ 'grpc-status': code, 'grpc-message': message }),
  )
  stream.resume().end(Buffer.alloc(code === STATUS.OK ? 5 : 0))
}

/** Calls get the outcomes in order, then OK. `calls` reads "server method", with "!" for hasleader. */
async function setUp(
  servers: readonly string[],
  outcomes: Outcome[],
  options: Partial<ClientOptions> = {},
): Promise<{ client: EtcdClient; calls: string[] }> {
  const calls: string[] = []
  const endpoints: string[] = []
  for (const name of servers) {
    const server = createServer().on('stream', (stream, headers) => {
      const mark = headers['hasleader'] === 'true' ? '!' : ''
      calls.push(`${name} ${headers[':path']?.split('/').at(-1)}${mark}`)
      answer(stream, outcomes.shift() ?? OK)
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    onTestFinished(() => void server.close())
    endpoints.push(`127.0.0.1:${(server.address() as AddressInfo).port}`)
  }
  const times = { dialTimeoutMs: PATIENCE_MS, callTimeoutMs: PATIENCE_MS }
  const client = new EtcdClient({
    endpoints,
    tls: undefined,
    user: undefined,
    ...times,
    ...options,
  })
  onTestFinished(() => client.close())
  return { client, calls }
}

test.each([NO_LEADER, 'reset'] as const)(
  'repeats a read on the next member after %j',
  async (failure) => {
    const { client, calls } = await setUp(['a', 'b'], [failure])
    await client.call(RANGE, EMPTY)
    expect(calls).toEqual(['a Range!', 'b Range!'])
  },
)

test('stops asking for a leader once every member has failed a read', async () => {
  const { client, calls } = await setUp(['a', 'b'], [NO_LEADER, NO_LEADER])
  await client.call(RANGE, EMPTY)
  expect(calls).toEqual(['a Range!', 'b Range!', 'a Range'])
})

test.each([NO_LEADER, 'reset'] as const)(
  'never repeats a write after %j, and sends the next one elsewhere',
  async (failure) => {
    const { client, calls } = await setUp(['a', 'b'], [failure])
    await expect(client.call(PUT, EMPTY)).rejects.toMatchObject({ code: STATUS.UNAVAILABLE })
    expect(calls).toEqual(['a Put'])
    await client.call(PUT, EMPTY)
    expect(calls).toEqual(['a Put', 'b Put'])
  },
)

test('stays with a member that refuses a request for a reason of its own', async () => {
  const { client, calls } = await setUp(['a', 'b'], [[STATUS.OUT_OF_RANGE, 'compacted']])
  await expect(client.call(RANGE, EMPTY)).rejects.toThrow('compacted')
  await client.call(RANGE, EMPTY)
  expect(calls).toEqual(['a Range!', 'a Range!'])
})

test('sends a write that a learner refused to the next member, if there is one', async () => {
  const { client, calls } = await setUp(['a', 'b'], [LEARNER])
  await client.call(PUT, EMPTY)
  expect(calls).toEqual(['a Put', 'b Put'])
  const alone = await setUp(['a'], [LEARNER])
  await expect(alone.client.call(RANGE, EMPTY)).rejects.toThrow('not supported for learner')
})

test('logs in again when its token has expired, but only once for a call', async () => {
  const { client, calls } = await setUp(['a'], [OK, OLD_TOKEN, OK, OLD_TOKEN], { user: USER })
  await expect(client.call(PUT, EMPTY)).rejects.toThrow('invalid auth token')
  expect(calls).toEqual(['a Authenticate', 'a Put', 'a Authenticate', 'a Put'])
})

test('logs in at the next member when the first has no leader', async () => {
  const { client, calls } = await setUp(['a', 'b'], [NO_LEADER], { user: USER })
  await client.call(AuthService.userAdd.path, EMPTY)
  expect(calls).toEqual(['a Authenticate!', 'b Authenticate!', 'b UserAdd'])
})

test('gives up a read at its deadline', async () => {
  const failures = Array.from({ length: 100 }, () => NO_LEADER)
  const { client } = await setUp(['a'], failures, { callTimeoutMs: 100 })
  await expect(client.call(RANGE, EMPTY)).rejects.toThrow(/no leader|deadline exceeded/)
})

test('does not repeat a read that close() has failed', async () => {
  const { client, calls } = await setUp(['a', 'b'], ['silence'])
  const failed = expect(client.call(RANGE, EMPTY)).rejects.toThrow('the connection was lost')
  await expect.poll(() => calls).toHaveLength(1)
  await client.close()
  await failed
})

test('asks for a leader on a watch, but not on a snapshot', async () => {
  const { client, calls } = await setUp(['a'], [])
  await client.stream(WatchService.watch.path, EMPTY).next()
  await client.stream(MaintenanceService.snapshot.path, EMPTY).next()
  expect(calls).toEqual(['a Watch!', 'a Snapshot'])
})
