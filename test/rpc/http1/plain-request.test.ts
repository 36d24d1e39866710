/** The plain request parser agrees with node:http on everything that it accepts. */

import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import { Duplex } from 'node:stream'
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { readPlainRequest } from '../../../src/rpc/http1/plain-request.ts'
import { TEST_FACTOR } from '../../support/test-factor.ts'

const MAX = 64 * 1024

const read = (text: string): ReturnType<typeof readPlainRequest> =>
  readPlainRequest(Buffer.from(text, 'latin1'), MAX)

interface Seen {
  readonly method: string | undefined
  readonly target: string | undefined
  readonly headers: unknown
  readonly body: string
}

/** Parses the text with node:http. Returns undefined if that rejects it or needs more input. */
async function readByNode(text: string): Promise<Seen | undefined> {
  const server = createServer()
  const socket = new Duplex({ read() {}, write: (_bytes, _encoding, done) => done() })
  socket.on('error', () => undefined)
  try {
    return await new Promise((resolve) => {
      const onRequest = (request: IncomingMessage, response: ServerResponse): void => {
        let body = ''
        request.on('data', (piece: Buffer) => (body += piece.toString('latin1')))
        request.on('end', () => {
          response.end()
          const { method, url: target, headers } = request
          resolve({ method, target, headers: { ...headers }, body })
        })
        request.on('error', () => resolve(undefined))
      }
      server.on('request', onRequest)
      server.on('checkContinue', () => resolve(undefined))
      server.on('clientError', () => resolve(undefined))
      server.emit('connection', socket)
      socket.push(Buffer.from(text, 'latin1'))
      socket.push(null)
      socket.on('close', () => resolve(undefined))
    })
  } finally {
    socket.destroy()
  }
}

const line = fc.constantFrom(
  ...['Host: x', 'host:\ty ', 'Content-Type: application/json', 'X-Empty:', 'accept: */*'],
  ...['Connection: keep-alive', 'Connection: close', 'Transfer-Encoding: chunked', 'Expect: y'],
  ...['Connection:', 'Content-Length: 03', 'Content-Length: 3\t', 'Content-Length:'],
  ...['Content-Length: 3', 'Content-Length: 0', 'Content-Length: +3', 'content-length : 3'],
  ...[
    'Cookie: a=b',
    'Upgrade: h2c',
    'Upgrade: x',
    'Connection: Upgrade, HTTP2-Settings',
    'Connection: Upgrade ,close',
    ' folded',
    'a b: c',
    'no colon',
    'X: \x01',
    'X: é',
    'X: a\nY: b',
  ],
)
const request = fc.record({
  first: fc.constantFrom(
    ...['POST /a?b=%20 HTTP/1.1', 'GET / HTTP/1.1', 'POST http://x/a HTTP/1.1'],
    ...['GET a HTTP/1.1', 'GET * HTTP/1.1', 'GET /a#b HTTP/1.1', 'GET /"<{\\^ HTTP/1.1'],
    ...[
      'HEAD / HTTP/1.1',
      'GET / HTTP/1.0',
      'GET  / HTTP/1.1',
      'get / HTTP/1.1',
      'GET /a b HTTP/1.1',
    ],
  ),
  lines: fc.array(line, { maxLength: 3 }),
  body: fc.constantFrom('', 'abc', 'abcd', '0\r\n\r\n'),
})

test('a plain request is read as node:http reads it', async () => {
  let plain = 0
  await fc.assert(
    fc.asyncProperty(request, async ({ first, lines, body }) => {
      const text = `${[first, 'Host: bench', ...lines].join('\r\n')}\r\n\r\n${body}`
      const own = read(text)
      if (typeof own !== 'object') return
      plain++
      const { method, target, headers } = own.head
      const seen = { method, target, headers, body: own.body.toString('latin1') }
      expect(seen).toEqual(await readByNode(text.slice(0, own.end)))
    }),
    { numRuns: 2000 },
  )
  expect(plain).toBeGreaterThan(50)
})

test.each([
  ['large', 'POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 99999\r\n\r\nab'],
  ['without a host', 'GET / HTTP/1.1\r\nAccept: x\r\n\r\n'],
  ['chunked', 'POST / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n'],
  ['the last of its connection', 'GET / HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n'],
  ['for a WebSocket', 'GET / HTTP/1.1\r\nHost: x\r\nUpgrade: websocket\r\n\r\n'],
  [
    'with two lengths',
    'GET / HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\nContent-Length: 0\r\n\r\n',
  ],
  ['with a header that is too long', `GET / HTTP/1.1\r\nHost: ${'x'.repeat(MAX)}\r\n\r\n`],
])('a request is left to node:http when it is %s', (_what, text) => {
  expect(read(text)).toBeUndefined()
})

test('a short body that has not arrived is awaited', () => {
  expect(read('POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 3\r\n\r\n')).toBe('begun')
})

test('pipelined requests are parsed one at a time, and the last may be split anywhere', () => {
  const requests = ['GET /a HTTP/1.1\r\nHost: x\r\n\r\n', 'GET /b HTTP/1.1\r\nHost: x\r\n\r\n']
  const bytes = requests.join('')
  const [first, second] = requests.map(({ length }) => length)
  for (let end = first!; end < bytes.length; end++) {
    const request = read(bytes.slice(0, end))
    expect(request).toMatchObject({ head: { target: '/a' }, end: first })
    expect(read(bytes.slice(first, end))).toBe('cut')
  }
  expect(read(bytes.slice(first))).toMatchObject({ head: { target: '/b' }, end: second })
})

const SEEDS = [
  'POST /v3/kv/put HTTP/1.1\r\nHost: x\r\nContent-Length: 3\r\nAccept: */*\r\n\r\nabc',
  'GET /health?a=b HTTP/1.1\r\nHost: x\r\nConnection: keep-alive\r\nCookie: a=b\r\n\r\n',
  'POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n',
  'POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\nab',
]
/** Replaces `removed` bytes at a position with a byte, or with text that matters to a parser. */
const mutation = fc.record({
  at: fc.nat(),
  removed: fc.nat(2),
  text: fc.oneof(
    fc.nat(255).map((byte) => String.fromCharCode(byte)),
    fc.constantFrom('', ' ', '\t', '\r', '\n', '\r\n', ':', ',', '0', '-', '\r\nSet-Cookie: a'),
  ),
})

test('a mutated request is either left to node:http or read as node:http reads it', async () => {
  let plain = 0
  const mutations = fc.array(mutation, { minLength: 1, maxLength: 3 })
  await fc.assert(
    fc.asyncProperty(fc.constantFrom(...SEEDS), mutations, async (seed, changes) => {
      let text = seed
      for (const { at, removed, text: added } of changes) {
        const start = at % text.length
        text = text.slice(0, start) + added + text.slice(start + removed)
      }
      const own = read(text)
      if (typeof own !== 'object') return
      plain++
      const { method, target, headers } = own.head
      const seen = { method, target, headers, body: own.body.toString('latin1') }
      expect(seen).toEqual(await readByNode(text.slice(0, own.end)))
    }),
    { numRuns: 5000 * TEST_FACTOR, seed: 1 },
  )
  expect(plain).toBeGreaterThan(200)
})
