/** However requests are split, they get the same responses as from node:http alone. */

import { createServer, type Server } from 'node:http'
import { connect, type AddressInfo } from 'node:net'
import { setImmediate as nextTurn } from 'node:timers/promises'
import fc from 'fast-check'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { readBody, sendReply, type HttpHandler } from '../../../src/rpc/http-exchange.ts'
import { httpListener } from '../../../src/rpc/http-listener.ts'
import { NativeEngine } from '../../../src/rpc/native/native-engine.ts'
import { EngineHarness } from '../engine-harness.ts'

/** Echoes the request, immediately or some turns later. */
const echo: HttpHandler = (request, body, response) => {
  readBody(request, body, 1000, (bytes) => {
    const { method, target, headers } = request
    const reply = {
      status: 200,
      headers: {},
      body: `[${method} ${target} ${headers['x'] ?? ''} ${bytes?.toString('latin1')}]`,
    }
    const answer = async (): Promise<void> => {
      for (let turn = 0; turn < Number(target.slice(1)); turn++) await nextTurn()
      sendReply(response, reply)
    }
    if (target === '/0') sendReply(response, reply)
    else void answer()
  })
}

let ours: EngineHarness
let nodes: Server

beforeAll(async () => {
  ours = await EngineHarness.start(
    (methods, options) => new NativeEngine(methods, options),
    [],
    {},
    {},
    undefined,
    echo,
  )
  nodes = createServer(httpListener(echo))
  await new Promise<void>((resolve) => nodes.listen(0, '127.0.0.1', resolve))
})
afterAll(async () => {
  await ours.stop()
  nodes.close()
})

const request = fc
  .record({
    target: fc.constantFrom('/0', '/2', '/30'),
    text: fc.constantFrom('', 'a', 'some text'),
    form: fc.constantFrom('length', 'length', 'length', 'chunked'),
  })
  .map(({ target, text, form }) => {
    const head = `POST ${target} HTTP/1.1\r\nHost: x\r\nX: ${form}\r\n`
    if (form === 'chunked') {
      const chunk = text === '' ? '' : `${text.length.toString(16)}\r\n${text}\r\n`
      return `${head}Transfer-Encoding: chunked\r\n\r\n${chunk}0\r\n\r\n`
    }
    return `${head}Content-Length: ${text.length}\r\n\r\n${text}`
  })
const sent = fc.record({
  requests: fc.array(request, { minLength: 1, maxLength: 4 }),
  /** The offsets at which to split the bytes; null splits between requests. */
  cuts: fc.option(fc.array(fc.nat(400), { maxLength: 4 })),
  turns: fc.nat(3),
})

/** Returns the status and body of each response until the connection closes. */
async function answersTo(port: number, pieces: readonly string[], turns: number): Promise<string> {
  const socket = connect(port, '127.0.0.1')
  socket.setNoDelay()
  socket.on('error', () => undefined)
  const answers = new Promise<string>((resolve) => {
    let text = ''
    socket.on('data', (chunk: Buffer) => (text += chunk.toString('latin1')))
    socket.on('close', () => resolve(text))
  })
  for (const piece of pieces) {
    socket.write(piece, 'latin1')
    for (let turn = 0; turn < turns * 3; turn++) await nextTurn()
  }
  return ((await answers).match(/HTTP\/1\.1 \d+|\[[^\]]*\]/g) ?? []).join(' ')
}

test('requests split anywhere get the same responses as from node:http', async () => {
  await fc.assert(
    fc.asyncProperty(sent, async ({ requests, cuts, turns }) => {
      const all = [...requests, 'GET /0 HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n']
      const whole = all.join('')
      const at = [0, ...(cuts ?? []).filter((one) => one < whole.length).toSorted((a, b) => a - b)]
      const pieces = cuts === null ? all : at.map((start, i) => whole.slice(start, at[i + 1]))
      const [own, node] = await Promise.all([
        answersTo(ours.listener.port, pieces, turns),
        answersTo((nodes.address() as AddressInfo).port, pieces, turns),
      ])
      expect(own).toBe(node)
    }),
    { numRuns: 150 },
  )
})
