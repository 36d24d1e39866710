/**
 * WebSocket conversations: requests in text, binary and fragmented messages, between control
 * frames.
 */

import fc from 'fast-check'
import { STREAM_CALLS } from './api-calls.ts'
import type { ConversationGenerator } from './conversation.ts'

const OPCODE = { continuation: 0, text: 1, binary: 2, close: 8, ping: 9, pong: 10 }

/** The mask is all zeros, so it leaves the payload as it is. */
function frame(opcode: number, payload: Buffer | string, isLast = true): Buffer {
  const bytes = Buffer.from(payload)
  const { length } = bytes
  const size = length < 126 ? [0x80 | length] : [0xfe, length >> 8, length & 0xff]
  return Buffer.concat([Buffer.of((isLast ? 0x80 : 0) | opcode, ...size, 0, 0, 0, 0), bytes])
}

function framesOf(request: fc.Arbitrary<object>): fc.Arbitrary<Buffer> {
  const text = request.map((one) => JSON.stringify(one))
  const fragments = (one: string, padding: number): Buffer =>
    Buffer.concat([
      frame(OPCODE.text, one.slice(0, 1), false),
      frame(OPCODE.ping, ''),
      ...Array.from({ length: padding }, () =>
        frame(OPCODE.continuation, ' '.repeat(60_000), false),
      ),
      frame(OPCODE.continuation, one.slice(1)),
    ])
  return fc.oneof(
    { weight: 4, arbitrary: text.map((one) => frame(OPCODE.text, one)) },
    text.map((one) => frame(OPCODE.binary, one + one)),
    text.map((one) =>
      Buffer.concat([frame(OPCODE.text, one.slice(0, 3)), frame(OPCODE.text, one.slice(3))]),
    ),
    fc.tuple(text, fc.constantFrom(0, 0, 2, 20)).map(([one, padding]) => fragments(one, padding)),
    fc.constantFrom(
      frame(OPCODE.ping, 'ping'),
      frame(OPCODE.pong, ''),
      frame(OPCODE.text, ''),
      frame(OPCODE.close, Buffer.of(3, 232)),
    ),
  )
}

const moreLines = fc.subarray(
  [
    'Sec-WebSocket-Protocol: Bearer, token',
    'Sec-WebSocket-Extensions: permessage-deflate',
    'Cookie: token=token',
    'Origin: http://localhost',
    'Expect: 100-continue',
    'Grpc-Timeout: 2m',
  ],
  { maxLength: 2 },
)

function headOf(path: string, more: readonly string[]): Buffer {
  const lines = [
    `GET ${path} HTTP/1.1`,
    'Host: localhost',
    'Connection: Upgrade',
    'Upgrade: websocket',
    'Sec-WebSocket-Version: 13',
    'Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==',
    ...more,
  ]
  return Buffer.from(`${lines.join('\r\n')}\r\n\r\n`)
}

export const WEBSOCKET: ConversationGenerator = {
  name: 'WebSocket',
  listeners: ['client', 'client', 'client', 'client', 'metrics', 'peer'],
  alpn: 'http/1.1',
  turns: () =>
    fc.constantFrom(...STREAM_CALLS).chain(({ jsonPath, request }) =>
      fc
        .record({
          path: fc.oneof(
            { weight: 5, arbitrary: fc.constant(jsonPath) },
            fc.constantFrom('/v3/kv/range', '/kv/large', '/metrics', '/ui/'),
          ),
          more: moreLines,
          frames: fc.array(framesOf(request), { maxLength: 5 }),
          isEager: fc.boolean(),
        })
        .map(({ path, more, frames, isEager }) => {
          const turns = [headOf(path, more), ...frames]
          return isEager ? [Buffer.concat(turns)] : turns
        }),
    ),
}
