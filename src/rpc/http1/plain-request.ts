/**
 * Parses the common form of an HTTP/1.1 request: a short body with a Content-Length. Everything
 * else, including malformed requests, is left to node:http.
 */

import { plainHeadOf, type PlainHead } from './plain-head.ts'

export interface PlainRequest {
  readonly head: PlainHead
  readonly body: Buffer
  /** The offset of the next request. */
  readonly end: number
}

/** The largest incomplete body that this parser waits for. */
const SHORT_BYTES = 64 * 1024
const LF = 0x0a
const CR = 0x0d
/** The length of CRLF CRLF. */
const HEAD_END_BYTES = 4

interface NativeStrings {
  readonly latin1Slice: (this: Uint8Array, start: number, end: number) => string
}

const { latin1Slice } = Buffer.prototype as unknown as NativeStrings

/**
 * Parses the first request in `bytes`. Returns 'begun' if the head is complete but the body is not
 * (many clients send it separately), and 'cut' if the head is incomplete.
 */
export function readPlainRequest(
  bytes: Buffer,
  maxHeaderBytes: number,
): PlainRequest | 'begun' | 'cut' | undefined {
  const start = bodyStart(bytes)
  if (start > maxHeaderBytes + HEAD_END_BYTES) return undefined
  if (start === -1) return bytes.length > maxHeaderBytes ? undefined : 'cut'
  const head = plainHeadOf(latin1Slice.call(bytes, 0, start - 2))
  if (head === undefined) return undefined
  const end = start + head.bodyBytes
  if (end <= bytes.length) return { head, body: bytes.subarray(start, end), end }
  return head.bodyBytes > SHORT_BYTES ? undefined : 'begun'
}

/**
 * Returns the offset after the first empty line, or -1. This loop beats calling a native search.
 */
function bodyStart(bytes: Buffer): number {
  const { length } = bytes
  let at = HEAD_END_BYTES - 1
  while (at < length) {
    const byte = bytes[at]
    if (byte !== LF && byte !== CR) at += HEAD_END_BYTES
    else if (isHeadEnd(bytes, at)) return at + 1
    else at++
  }
  return -1
}

function isHeadEnd(bytes: Buffer, last: number): boolean {
  return (
    bytes[last] === LF && bytes[last - 1] === CR && bytes[last - 2] === LF && bytes[last - 3] === CR
  )
}
