/**
 * A change as watchers receive it, encoded once for all of them. The bytes are one entry of
 * `WatchResponse.events`, including tag and length, so a response is a small header followed by
 * these pieces.
 *
 *     5a len | 08 01 if it is a delete | 12 len KeyValue | 1a len previous KeyValue, if wanted
 *
 * Invariant: an event's bytes are immutable, because the queues of many streams share them.
 */

import type { Key } from '../base/key.ts'
import type { Change } from './change.ts'
import type { KeyVersion } from './key-index.ts'
import { decodeKeyValue, type EncodedKeyValue } from './kv.ts'
import type { Revision } from './revision.ts'

const EVENTS_TAG = 0x5a
const TYPE_TAG = 0x08
const DELETE = 1
const KV_TAG = 0x12
const PREVIOUS_KV_TAG = 0x1a

/** Room for the other fields of a response: a header of four numbers, and a watch id. */
const PACK_HEAD_BYTES = 64

/** Looks up the version that a change replaced. */
export interface PreviousVersions {
  readonly compactedRevision: number
  versionAt(key: Key, revision: number): KeyVersion | undefined
  record(revision: Revision): EncodedKeyValue
}

/** One or more encoded events, in order. */
export type EncodedEvents = readonly Uint8Array[]

export class WatchEvent {
  readonly key: Key
  readonly type: 'put' | 'delete'
  readonly #revision: number
  readonly #change: Change
  readonly #isFromHistory: boolean
  #plain: EncodedEvents | undefined
  #withPrevious: EncodedEvents | undefined

  /** A change read from history has no `previous`. */
  constructor(revision: number, change: Change, isFromHistory: boolean) {
    this.key = change.key
    this.type = change.type
    this.#revision = revision
    this.#change = change
    this.#isFromHistory = isFromHistory
    this.#plain = undefined
    this.#withPrevious = undefined
  }

  /** Returns a list that holds only this event. */
  plain(): EncodedEvents {
    this.#plain ??= [encodeEvent(this.type, this.#change.record, undefined)]
    return this.#plain
  }

  /**
   * Like `plain`, but includes the key's version at the previous revision. As in etcd, that is
   * omitted if the key was just created or that revision has been compacted.
   */
  withPrevious(store: PreviousVersions): EncodedEvents {
    // Check this first: another watcher may have filled the cache before the compaction.
    if (this.#revision - 1 < store.compactedRevision) return this.plain()
    if (this.#withPrevious !== undefined) return this.#withPrevious
    const previous = this.#previous(store)
    this.#withPrevious =
      previous === undefined
        ? this.plain()
        : [encodeEvent(this.type, this.#change.record, previous)]
    return this.#withPrevious
  }

  #previous(store: PreviousVersions): EncodedKeyValue | undefined {
    const { previous } = this.#change
    const before = this.#revision - 1
    if (!this.#isFromHistory) {
      if (previous === undefined) return undefined
      // A put earlier in the same transaction does not count as the previous version.
      if (previous.main <= before) return store.record(previous)
    }
    if (this.type === 'put' && isCreation(this.#change.record)) return undefined
    const version = store.versionAt(this.key, before)
    return version === undefined ? undefined : store.record(version.modRevision)
  }
}

/**
 * Events without previous versions, encoded into one buffer. Unlike a WatchEvent, an event costs
 * no allocation here, but no other stream can share it.
 */
export class EventPack {
  readonly #buffer: Uint8Array
  #length = PACK_HEAD_BYTES

  constructor(capacity: number) {
    this.#buffer = Buffer.allocUnsafeSlow(PACK_HEAD_BYTES + capacity)
  }

  /** The bytes that `changes` take up in a pack. */
  static sizeOf(changes: readonly Change[]): number {
    let bytes = 0
    for (const { type, record } of changes) bytes += fieldSize(eventSize(type, record, undefined))
    return bytes
  }

  get freeBytes(): number {
    return this.#buffer.length - this.#length
  }

  /** Returns `head` followed by all events, without copying them. */
  withHead(head: Uint8Array): Uint8Array {
    const start = PACK_HEAD_BYTES - head.length
    this.#buffer.set(head, start)
    return this.#buffer.subarray(start, this.#length)
  }

  add(changes: readonly Change[]): void {
    for (const { type, record } of changes) {
      this.#length = writeEvent(this.#buffer, this.#length, type, record, undefined)
    }
  }
}

function isCreation(record: EncodedKeyValue): boolean {
  const { createRevision, modRevision } = decodeKeyValue(record)
  return createRevision === modRevision
}

function encodeEvent(
  type: 'put' | 'delete',
  kv: EncodedKeyValue,
  previous: EncodedKeyValue | undefined,
): Uint8Array {
  const bytes = Buffer.allocUnsafeSlow(fieldSize(eventSize(type, kv, previous)))
  writeEvent(bytes, 0, type, kv, previous)
  return bytes
}

function eventSize(
  type: 'put' | 'delete',
  kv: EncodedKeyValue,
  previous: EncodedKeyValue | undefined,
): number {
  const previousSize = previous === undefined ? 0 : fieldSize(previous.length)
  return (type === 'delete' ? 2 : 0) + fieldSize(kv.length) + previousSize
}

function writeEvent(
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

function fieldSize(length: number): number {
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
