/**
 * The window of MsgApps in flight to one member: a ring buffer, limited by count and by bytes.
 *
 * Invariant: `bytes` is the sum over the ring. It exceeds the limit only if the ring holds a single
 * oversized message.
 */

import { assert } from '../base/assert.ts'

export interface WindowLimits {
  readonly messages: number
  /** The size of entries, as entryBytes() counts them. */
  readonly bytes: number
}

export class Inflights {
  readonly #limits: WindowLimits
  /** The last index of each message. */
  readonly #indexes: number[] = []
  readonly #sizes: number[] = []
  #head = 0
  #count = 0
  #bytes = 0

  constructor(limits: WindowLimits) {
    this.#limits = limits
  }

  get count(): number {
    return this.#count
  }

  get bytes(): number {
    return this.#bytes
  }

  /** No further message fits, however small. */
  get full(): boolean {
    return this.#count >= this.#limits.messages || (this.#count > 0 && this.room <= 0)
  }

  /** The size of the largest message that fits now. */
  get room(): number {
    return this.#count === 0 ? Number.MAX_SAFE_INTEGER : this.#limits.bytes - this.#bytes
  }

  add(lastIndex: number, bytes: number): void {
    assert(this.#count < this.#limits.messages, 'the window of messages is full')
    assert(bytes <= this.room, 'the window of bytes is full')
    const at = (this.#head + this.#count) % this.#limits.messages
    this.#indexes[at] = lastIndex
    this.#sizes[at] = bytes
    this.#count++
    this.#bytes += bytes
  }

  /** Frees the messages that end at or before `index`. */
  freeTo(index: number): void {
    while (this.#count > 0 && (this.#indexes[this.#head] as number) <= index) {
      this.#bytes -= this.#sizes[this.#head] as number
      this.#head = (this.#head + 1) % this.#limits.messages
      this.#count--
    }
  }

  reset(): void {
    this.#head = 0
    this.#count = 0
    this.#bytes = 0
  }
}
