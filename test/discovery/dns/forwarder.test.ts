/** Forwards questions to local resolvers that answer, refuse or send forged answers. */

import { decode, encode } from 'dns-packet'
import { createSocket, type Socket } from 'node:dgram'
import { once } from 'node:events'
import { createServer, type AddressInfo } from 'node:net'
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { Forwarder } from '../../../src/discovery/dns/forwarder.ts'
import { recordingLogger } from '../../server/support/doubles.ts'
import { freePort } from '../../support/processes/free-port.ts'
import { until } from '../../support/until.ts'

const QUERY = { id: 77, questions: [{ name: 'example.com', type: 'A' as const }] }
let resolver: Socket
const asked: number[] = []

beforeAll(async () => {
  resolver = createSocket('udp4')
  resolver.on('message', (message, { port, address }) => {
    const { id = 0, questions = [] } = decode(message)
    asked.push(id)
    const answer = (from: number, data: string): Buffer =>
      encode({
        type: 'response',
        id: from,
        questions,
        answers: [{ type: 'A', name: 'example.com', data }],
      })
    // An answer with the wrong id must be ignored.
    resolver.send(answer((id + 1) % 65_536, '6.6.6.6'), port, address)
    resolver.send(answer(id, '10.0.0.1'), port, address)
  })
  resolver.bind(0, '127.0.0.1')
  await once(resolver, 'listening')
})
afterAll(() => void resolver.close())

test('detects a loop that appears after startup, and its end', async () => {
  let isLoop = true
  let nowMs = 0
  let asked = 0
  const other = createSocket('udp4')
  other.bind(0, '127.0.0.1')
  await once(other, 'listening')
  const logger = recordingLogger()
  const { port } = other.address()
  const forwarder = new Forwarder([{ host: '127.0.0.1', port }], logger, () => nowMs)
  const answerTo = async (query: Buffer): Promise<Buffer> => {
    const { id = 0, questions = [] } = decode(query)
    const isBack = isLoop && !forwarder.isOwnProbe(questions[0]?.name ?? '')
    return isBack ? forwarder.ask(query, 'udp') : encode({ type: 'response', id, questions })
  }
  other.on('message', (query, { port: from }) => {
    asked++
    void answerTo(query).then((answer) => other.send(answer, from, '127.0.0.1'))
  })
  const ask = async (): Promise<object> => decode(await forwarder.ask(encode(QUERY), 'udp'))

  expect(await ask()).toMatchObject({ rcode: 'SERVFAIL' })
  await until('it is found', () => logger.messages.length === 1)
  expect(logger.messages[0]).toMatch(/forwards back to this server;/)
  asked = 0
  expect(await ask()).toMatchObject({ rcode: 'SERVFAIL' })
  expect(asked).toBe(0)

  isLoop = false
  nowMs += 10_000
  expect(await ask()).toMatchObject({ rcode: 'SERVFAIL' })
  await until('its end is found', () => logger.messages.length === 2)
  expect(await ask()).toMatchObject({ rcode: 'NOERROR' })
  other.close()
})

test('uses the first resolver that answers, with a fresh query id', async () => {
  const silent = { host: '127.0.0.1', port: await freePort() }
  const forwarder = new Forwarder(
    [silent, { host: '127.0.0.1', port: resolver.address().port }],
    recordingLogger(),
  )
  for (let i = 0; i < 3; i++) {
    const { id, answers } = decode(await forwarder.ask(encode(QUERY), 'udp'))
    expect([id, answers]).toMatchObject([77, [{ data: '10.0.0.1' }]])
  }
  expect(new Set(asked).size).toBeGreaterThan(1)
})

test.each(['udp', 'tcp'] as const)(
  'returns SERVFAIL when no resolver answers over %s',
  async (transport) => {
    const forwarder = new Forwarder(
      [{ host: '127.0.0.1', port: await freePort() }],
      recordingLogger(),
    )
    const answer = decode(await forwarder.ask(encode(QUERY), transport))
    expect(answer).toMatchObject({
      id: 77,
      rcode: 'SERVFAIL',
      questions: [{ name: 'example.com' }],
    })
    expect(await forwarder.resolve('example.com', 'A')).toBeUndefined()
  },
)

test('does not wait for a resolver that closes the connection without an answer', async () => {
  const closing = createServer((socket) => socket.once('data', () => socket.end()))
  await once(closing.listen(0, '127.0.0.1'), 'listening')
  const { port } = closing.address() as AddressInfo
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  onTestFinished(() => {
    vi.useRealTimers()
    closing.close()
  })
  const forwarder = new Forwarder([{ host: '127.0.0.1', port }], recordingLogger())
  expect(decode(await forwarder.ask(encode(QUERY), 'tcp'))).toMatchObject({ rcode: 'SERVFAIL' })
})
