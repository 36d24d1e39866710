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

export interface EventFields {
  readonly type: 'put' | 'delete'
  readonly record: EncodedKeyValue
  readonly previous: EncodedKeyValue | undefined
}

export function eventSize(event: EventFields): number {
  const size = contentSize(event)
  return 1 + lengthSize(size) + size
}

export function encodeEvent(event: EventFields): Uint8Array {
  const bytes = Buffer.allocUnsafeSlow(eventSize(event))
  writeEvent(bytes, 0, event)
  return bytes
}

/** `size` is the sum of the events' sizes. */
export function encodeEvents(events: readonly EventFields[], size: number): Uint8Array {
  const bytes = Buffer.allocUnsafeSlow(size)
  let at = 0
  for (const event of events) at = writeEvent(bytes, at, event)
  return bytes
}

function writeEvent(bytes: Uint8Array, start: number, event: EventFields): number {
  bytes[start] = EVENTS_TAG
  let at = writeLength(bytes, start + 1, contentSize(event))
  if (event.type === 'delete') {
    bytes[at++] = TYPE_TAG
    bytes[at++] = DELETE
  }
  at = writeField(bytes, at, KV_TAG, event.record)
  return event.previous === undefined ? at : writeField(bytes, at, PREVIOUS_KV_TAG, event.previous)
}

function contentSize({ type, record, previous }: EventFields): number {
  const previousSize = previous === undefined ? 0 : fieldSize(previous)
  return (type === 'delete' ? 2 : 0) + fieldSize(record) + previousSize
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
