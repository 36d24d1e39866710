/**
 * Pre-encoded gRPC calls: a HEADERS frame and a DATA frame ready to be copied into a socket's
 * buffer, with only the stream id (and, between calls, some key bytes) left to fill in.
 *
 * The header block uses the static table and literals without indexing, so it needs no state of the
 * connection and is the same for every call.
 */

import { assert } from '../../src/base/assert.ts'
import {
  defaultMaxFrameBytes,
  encodeFrame,
  frameFlag,
  frameHeaderBytes,
  frameType,
} from './frames.ts'

/** gRPC's message prefix: compressed flag and 4 bytes of length. */
export const messagePrefixBytes = 5

/** Indices into HPACK's static table. */
const staticIndex = { authority: 1, methodPost: 3, path: 4, schemeHttp: 6, contentType: 31 }

export interface Request {
  /** HEADERS frame followed by DATA frame, both with stream id 0. */
  readonly frames: Buffer
  /** Where the DATA frame begins. */
  readonly dataOffset: number
  /** Where the protobuf message begins. */
  readonly messageOffset: number
  /** The bytes that `frames` consume from the flow-control windows. */
  readonly flowBytes: number
  /** Further DATA frames, if the message does not fit in one. They must not be changed. */
  readonly moreFrames: readonly Buffer[]
}

/** An authority such as "127.0.0.1:2379", optionally with a user's token. */
export type Recipient = string | { readonly authority: string; readonly token: string }

/** Encodes a call to a `path` such as "/etcdserverpb.KV/Put". */
export function encodeRequest(path: string, to: Recipient, message: Uint8Array): Request {
  const { authority, token } = typeof to === 'string' ? { authority: to, token: '' } : to
  const block = Buffer.concat([
    Buffer.from([0x80 | staticIndex.methodPost, 0x80 | staticIndex.schemeHttp]),
    literal(staticIndex.path, path),
    literal(staticIndex.authority, authority),
    literal(staticIndex.contentType, 'application/grpc'),
    literal('te', 'trailers'),
    ...(token === '' ? [] : [literal('token', token)]),
  ])
  const headers = encodeFrame(frameType.headers, frameFlag.endHeaders, 0, block)
  const body = Buffer.alloc(messagePrefixBytes + message.length)
  body.writeUInt32BE(message.length, 1)
  body.set(message, messagePrefixBytes)
  const data: Buffer[] = []
  for (let at = 0; at < body.length; at += defaultMaxFrameBytes) {
    const end = at + defaultMaxFrameBytes
    const flags = end >= body.length ? frameFlag.endStream : 0
    data.push(encodeFrame(frameType.data, flags, 0, body.subarray(at, end)))
  }
  return {
    frames: Buffer.concat([headers, data[0]!]),
    dataOffset: headers.length,
    messageOffset: headers.length + frameHeaderBytes + messagePrefixBytes,
    flowBytes: Math.min(body.length, defaultMaxFrameBytes),
    moreFrames: data.slice(1),
  }
}

/** A literal field without indexing (RFC 7541 §6.2.2); `name` is text or a static index. */
function literal(name: string | number, value: string): Buffer {
  const nameBytes =
    typeof name === 'string'
      ? Buffer.concat([Buffer.from([0]), plainString(name)])
      : Buffer.from(name < 15 ? [name] : [15, name - 15])
  return Buffer.concat([nameBytes, plainString(value)])
}

function plainString(text: string): Buffer {
  const bytes = Buffer.from(text, 'latin1')
  assert(bytes.length < 127, 'the string has a one-octet length')
  return Buffer.concat([Buffer.from([bytes.length]), bytes])
}
