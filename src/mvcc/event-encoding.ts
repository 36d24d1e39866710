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
  const bytes = Buffer.allocUnsafeSlow(fieldSize(eventSize(type, kv, previous)))
  writeEvent(bytes, 0, type, kv, previous)
  return bytes
}

export function eventSize(
  type: 'put' | 'delete',
  kv: EncodedKeyValue,
  previous: EncodedKeyValue | undefined,
): number {
  const previousSize = previous === undefined ? 0 : fieldSize(previous.length)
  return (type === 'delete' ? 2 : 0) + fieldSize(kv.length) + previousSize
}

export function writeEvent(
  bytes: Uint8Array,
  start: number,
  type: 'put' | 'delete',
  kv: EncodedKeyValue,
  previous: EncodedKeyValue | undefined,
): number {
  bytes[start] = EVENTS_TAG
  let at = writeLength(bytes, start + 1, eventSize(type, kv, previous))
  if (type === 'delete') {
    bytes[at++] = TYPE_TAG
    bytes[at++] = DELETE
  }
  at = writeField(bytes, at, KV_TAG, kv)
  return previous === undefined ? at : writeField(bytes, at, PREVIOUS_KV_TAG, previous)
}

export function fieldSize(length: number): number {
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
