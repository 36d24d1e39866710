/**
 * Events without previous versions, encoded into one buffer. Unlike a WatchEvent, an event costs
 * no allocation here, but no other stream can share it.
 */

import type { Change } from './change.ts'
import { eventSize, fieldSize, writeEvent } from './event-encoding.ts'

/** Room for the other fields of a response: a header of four numbers, and a watch id. */
const PACK_HEAD_BYTES = 64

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
