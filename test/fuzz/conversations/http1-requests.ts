/** Generates HTTP/1 conversations, in which each request knows its own response. */

import fc from 'fast-check'

/** A request before its framing is chosen. */
export interface Call {
  readonly method: string
  readonly path: string
  readonly body?: string
  readonly status: number
  /** A text that the response's body contains. */
  readonly answer: string
  /** The key that it writes. */
  readonly writes?: string
}

export interface Request extends Call {
  /** Sent in this order. With `Expect`, a client may wait between the two. */
  readonly head: string
  readonly payload: string
  /** Whether the server must, may or must not close the connection after the response. */
  readonly closes: 'yes' | 'maybe' | 'no'
  readonly awaitsContinue?: boolean
}

export interface Step {
  readonly request: Request
  /** Whether the client first reads all earlier responses. If not, the request is pipelined. */
  readonly waits: boolean
  /** Where the client starts a new write, as shares of the head and of the payload. */
  readonly cuts: readonly number[]
}

export interface Conversation {
  readonly steps: readonly Step[]
  readonly halfCloses: boolean
}

const base64 = (text: string): string => Buffer.from(text).toString('base64')
const H2C = 'Upgrade: h2c\r\nHTTP2-Settings: AAMAAABk\r\n'
const WEBSOCKET =
  'Upgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n'

/** The keys that the client port must have. 64 KiB is where a socket reports backpressure. */
export const VALUES = new Map(
  [1, 2, 3, 55_000, 70_000, 400_000].map((size) => [`v${size}`, `<${size}>`.padEnd(size, '.')]),
)

const get = (path: string, answer: string, status = 200): Call => ({
  method: 'GET',
  path,
  status,
  answer,
})
const post = (path: string, body: object, answer: string): Call => ({
  method: 'POST',
  path,
  // Empty lines in a body look like the end of a head.
  body: `\r\n\r\n${JSON.stringify(body)}\n\n`,
  status: 200,
  answer,
})

export const PEER_CALLS = fc.constantFrom<Call>(
  get('/version', 'etcdserver'),
  get('/members', 'peerURLs'),
  get('/nothing', 'peer port', 404),
  { ...get('/version', '', 405), method: 'HEAD' },
)

export const METRICS_CALLS = fc.constantFrom<Call>(
  get('/version', 'etcdserver'),
  get('/livez', 'ok'),
  get('/nothing', 'not found', 404),
  get('/metrics', 'etcd_server_has_leader'),
  { ...get('/metrics', ''), method: 'HEAD' },
  { ...post('/version', { unread: 'x'.repeat(100_000) }, 'Not Allowed'), status: 405 },
)

const stored = fc.constantFrom(...VALUES)

export const CLIENT_CALLS = fc.oneof(
  METRICS_CALLS,
  stored.map(([key, value]) => get(`/kv/${key}`, value)),
  stored.map(([key]) => ({ ...get(`/kv/${key}`, ''), method: 'HEAD' })),
  stored.map(([key, value]) => post('/v3/kv/range', { key: base64(key) }, base64(value))),
  // The response is a stream, with one message for each object of the body.
  fc.integer({ min: 1, max: 999 }).map((ID) => post('/v3/lease/keepalive', { ID }, `"ID":"${ID}"`)),
  fc.tuple(fc.noBias(fc.nat()), fc.constantFrom(1, 100_000)).map(([id, size]) => {
    const key = `written/${id}`
    const body = { key: base64(key), value: base64('x'.repeat(size)) }
    return { ...post('/v3/kv/put', body, '"revision"'), writes: key }
  }),
)

const often = <T>(usual: T, ...rare: T[]): fc.Arbitrary<T> =>
  fc.oneof(
    { weight: 5, arbitrary: fc.constant(usual) },
    { weight: 1, arbitrary: fc.constantFrom(...rare) },
  )

const FRAMING = fc.record({
  version: often('1.1', '1.0', '1.0 keep-alive', '1.1 close'),
  offer: fc.constantFrom('', '', H2C, 'upgrade: TLS/1.2, foo\r\n'),
  expects: often('no', 'and waits', 'and goes on'),
  chunkBytes: fc.constantFrom(0, 0, 7, 50_000),
  trailers: often('', 'Checked: yes\r\n', H2C),
  lineEnd: often('\r\n', '\n'),
  before: often('', '\r\n', '\r\n\r\n'),
})
type Framing = typeof FRAMING extends fc.Arbitrary<infer T> ? T : never

function framed(call: Call, framing: Framing): Request {
  const [version, connection] = framing.version.split(' ')
  const { body } = call
  const isModern = version === '1.1' && body !== undefined
  const expects = isModern && framing.expects !== 'no'
  const isChunked = isModern && framing.chunkBytes > 0
  const options = [connection, framing.offer && 'Upgrade'].filter(Boolean).join(', ')
  const head = [
    `${framing.before}${call.method} ${call.path} HTTP/${version}\r\nHost: localhost\r\n`,
    options && `Connection: ${options}\r\n`,
    framing.offer,
    expects && 'Expect: 100-continue\r\n',
    isChunked && 'Transfer-Encoding: chunked\r\n',
    !isChunked && body !== undefined && `Content-Length: ${body.length}\r\n`,
    '\r\n',
  ]
  // An HTTP/1.0 stream ends with its connection, and so does a request whose body nobody asked for.
  const mayClose = version === '1.0' || (expects && call.status !== 200)
  const mustClose = framing.version === '1.0' || connection === 'close'
  return {
    ...call,
    head: head.filter(Boolean).join('').replaceAll('\r\n', framing.lineEnd),
    payload: isChunked ? chunksOf(body, framing) : (body ?? ''),
    closes: mustClose ? 'yes' : mayClose ? 'maybe' : 'no',
    awaitsContinue: expects && framing.expects === 'and waits',
  }
}

function chunksOf(body: string, { chunkBytes, trailers }: Framing): string {
  const size = Math.max(chunkBytes, Math.ceil(body.length / 100))
  let text = ''
  for (let at = 0; at < body.length; at += size) {
    const chunk = body.slice(at, at + size)
    text += `${chunk.length.toString(16)}${at === 0 ? ';name=value' : ''}\r\n${chunk}\r\n`
  }
  return `${text}0\r\n${trailers}\r\n`
}

const refused = (status: number, head: string, payload = ''): Request => ({
  ...get('', '', status),
  head,
  payload,
  closes: 'yes',
})
const GET = 'GET /version HTTP/1.1\r\nHost: localhost\r\n'
const PUT = 'POST /v3/kv/put HTTP/1.1\r\nHost: localhost\r\n'
const OFFER = `Connection: Upgrade\r\n${H2C}`

/** Stray bytes and requests that every port of the listener refuses. */
export const BAD_REQUESTS = fc.constantFrom<Request>(
  refused(400, 'HELLO\r\n'),
  refused(400, 'G\x00\x16\x03\x01\xff\n'),
  refused(400, 'GET /version HTTP/1.1\r\n\r\n'),
  refused(400, `${GET}No colon\r\n\r\n`),
  refused(400, `${GET}Connection: Upgrade\r\nUpgrade : h2c\r\n\r\n`),
  refused(400, `${PUT}Content-Length: 2\r\nTransfer-Encoding: chunked\r\n\r\n`, '0\r\n\r\n'),
  refused(431, `${GET}${OFFER}Cookie: ${'x'.repeat(70_000)}\r\n\r\n`),
  { ...refused(417, `${GET}Expect: a miracle\r\n\r\n`), closes: 'no' },
)

const WEBSOCKET_HEAD = `HTTP/1.1\r\nHost: localhost\r\nConnection: keep-alive, Upgrade\r\n${WEBSOCKET}\r\n`

/** Requests that need the JSON API. No request can follow them. */
export const LAST_REQUESTS = fc.constantFrom<Request>(
  refused(400, `${PUT}${OFFER}Transfer-Encoding: chunked\r\n\r\n`, '1\r\n{\r\nnonsense\r\n'),
  { ...refused(405, `GET /v3/kv/put ${WEBSOCKET_HEAD}`), answer: 'Not Allowed' },
  refused(101, `GET /v3/watch ${WEBSOCKET_HEAD}`),
)

export function conversations(
  calls: fc.Arbitrary<Call>,
  ...odd: fc.Arbitrary<Request>[]
): fc.Arbitrary<Conversation> {
  const usual = fc.tuple(calls, FRAMING).map(([call, framing]) => framed(call, framing))
  const step = fc.record({
    request: fc.oneof(
      { weight: 14, arbitrary: usual },
      ...odd.map((arbitrary) => ({ weight: 1, arbitrary })),
    ),
    waits: often(false, true),
    cuts: fc.array(
      fc.integer({ min: 0, max: 100 }).map((percent) => percent / 100),
      { maxLength: 3 },
    ),
  })
  return fc
    .record({
      steps: fc.array(step, { minLength: 1, maxLength: 10 }),
      halfCloses: often(false, true),
    })
    .map(({ steps, halfCloses }) => ({ halfCloses, steps: steps.map(startingWithMethod) }))
}

/**
 * A port tells protocols apart by the first byte, so no empty line may precede the first request.
 */
function startingWithMethod(step: Step, index: number): Step {
  const { request } = step
  return index > 0 ? step : { ...step, request: { ...request, head: request.head.trimStart() } }
}
