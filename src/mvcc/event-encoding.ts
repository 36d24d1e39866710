/**
 * Encodes one entry of `WatchResponse.events`, including tag and length, so that a response is a
 * small header followed by these pieces.
 *
 *     5a len | 08 01 if it is a delete | 12 len KeyValue | 1a len previous KeyValue, if wanted
 */

import type { EncodedKeyValue } from './kv.ts'

const EVENTS_TAG = 0x5a
const TYPE_TAG = 0x08
const DELETE = 1
const KV_TAG = 0x12
const PREVIOUS_KV_TAG = 0x1a

export function encodeEvent(
  type: 'put' | 'delete',
  kv: EncodedKeyValue,
  previous: EncodedKeyValue | undefined,
): Uint8Array {
  const isDelete = type === 'delete'
  const size =
    (isDelete ? 2 : 0) + fieldSize(kv) + (previous === undefined ? 0 : fieldSize(previous))
  const bytes = Buffer.allocUnsafeSlow(1 + lengthSize(size) + size)
  bytes[0] = EVENTS_TAG
  let at = writeLength(bytes, 1, size)
  if (isDelete) {
    bytes[at++] = TYPE_TAG
    bytes[at++] = DELETE
  }
  at = writeField(bytes, at, KV_TAG, kv)
  if (previous !== undefined) writeField(bytes, at, PREVIOUS_KV_TAG, previous)
  return bytes
}

function fieldSize({ length }: Uint8Array): number {
  return 1 + lengthSize(length) + length
}

function lengthSize(length: number): number {
  let size = 1
  for (let rest = length; rest >= 0x80; rest >>>= 7) size++
  return size
}

function writeField(bytes: Uint8Array, start: number, tag: number, value: Uint8Array): number {
  bytes[start] = tag
  const at = writeLength(bytes, start + 1, value.length)
  bytes.set(value, at)
  return at + value.length
}

function writeLength(bytes: Uint8Array, start: number, length: number): number {
  let at = start
  let rest = length
  for (; rest >= 0x80; rest >>>= 7) bytes[at++] = (rest & 0x7f) | 0x80
  bytes[at++] = rest
  return at
}
