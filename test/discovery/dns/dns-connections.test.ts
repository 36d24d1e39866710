/** Questions by TCP, from clients that send many at once, and from some that read no answers. */

import { once } from 'node:events'
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { DnsConnections, type AnswerQuestion } from '../../../src/discovery/dns/dns-connections.ts'
import { DnsFrames, framed } from '../../../src/discovery/dns/dns-frames.ts'

let server: Server
let client: Socket

beforeEach(async () => {
  server = createServer()
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
})
afterEach(() => {
  client.destroy()
  server.close()
})

/** The server's side of a new connection. */
async function connected(answer: AnswerQuestion): Promise<Socket> {
  const accepted = once(server, 'connection') as Promise<[Socket]>
  client = connect((server.address() as AddressInfo).port, '127.0.0.1')
  const [socket] = await accepted
  new DnsConnections(answer).accept(socket)
  return socket
}

const questions = (count: number): Buffer[] =>
  Array.from({ length: count }, (_, i) => Buffer.from(`question ${i}`))

test('what is asked at once is answered in order, and not with a write for each', async () => {
  const socket = await connected((question, send) => send(question))
  const write = vi.spyOn(socket, 'write')
  const asked = questions(1000)
  const answers: string[] = []
  const done = new Promise<void>((resolve) => {
    const frames = new DnsFrames((answer) => {
      if (answers.push(String(answer)) === asked.length) resolve()
    })
    client.on('data', (chunk: Buffer) => frames.push(chunk))
  })
  client.write(framed(asked))
  await done
  expect(answers).toEqual(asked.map(String))
  expect(write.mock.calls.length).toBeLessThan(asked.length / 2)
})

test('a client that reads no answers loses its connection', async () => {
  const large = Buffer.alloc(60_000)
  let answered = 0
  const socket = await connected((_question, send) => {
    answered++
    send(large)
  })
  client.pause()
  client.on('error', () => undefined)
  client.write(framed(questions(1000)))
  await once(socket, 'close')
  expect(answered).toBeLessThan(1000)
})
