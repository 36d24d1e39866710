/**
 * Numbers keys in order of first appearance. This is a hash table in typed arrays: a Map holds at
 * most 2^24 keys, and its strings would keep the GC busy.
 */

import type { Key } from '../../base/key.ts'

const FIRST_SLOTS = 1024
const FNV_PRIME = 0x0100_0193

export class KeyNumbering {
  /** Random, so that no set of keys is sure to collide. */
  readonly #seed = Math.floor(Math.random() * 2 ** 32)
  /** Each slot has a hash and the key's number plus one. At least half of the slots are free. */
  #slots = new Int32Array(2 * FIRST_SLOTS)
  /** The bytes of all keys. Key n lies between `#ends[n]` and `#ends[n + 1]`. */
  #bytes = new Uint8Array(FIRST_SLOTS)
  readonly #ends = [0]

  get size(): number {
    return this.#ends.length - 1
  }

  /** A new key gets the number `size`. */
  numberOf(key: Key): number {
    const slots = this.#slots
    const hash = this.#hashOf(key)
    let at = slotOf(slots, hash)
    for (; slots[at + 1] !== 0; at = nextSlot(slots, at)) {
      const number = (slots[at + 1] ?? 0) - 1
      if (slots[at] === hash && this.#equals(number, key)) return number
    }
    this.#append(key)
    slots[at] = hash
    slots[at + 1] = this.size
    if (4 * this.size > slots.length) this.#slots = doubled(slots)
    return this.size - 1
  }

  #hashOf(key: Key): number {
    let hash = this.#seed
    for (let i = 0; i < key.length; i++) hash = Math.imul(hash ^ key.charCodeAt(i), FNV_PRIME)
    // The low bits choose the slot, and so far depend only on the low bits of each byte.
    return hash ^ (hash >>> 15)
  }

  #equals(number: number, key: Key): boolean {
    const start = this.#ends[number] ?? 0
    if (this.#ends[number + 1] !== start + key.length) return false
    for (let i = 0; i < key.length; i++) {
      if (this.#bytes[start + i] !== key.charCodeAt(i)) return false
    }
    return true
  }

  #append(key: Key): void {
    const start = this.#ends[this.size] ?? 0
    const end = start + key.length
    if (end > this.#bytes.length) {
      const larger = new Uint8Array(Math.ceil(1.5 * end))
      larger.set(this.#bytes)
      this.#bytes = larger
    }
    for (let i = 0; i < key.length; i++) this.#bytes[start + i] = key.charCodeAt(i)
    this.#ends.push(end)
  }
}

function slotOf(slots: Int32Array, hash: number): number {
  return (hash << 1) & (slots.length - 1)
}

function nextSlot(slots: Int32Array, at: number): number {
  return (at + 2) & (slots.length - 1)
}

function doubled(slots: Int32Array): Int32Array<ArrayBuffer> {
  const larger = new Int32Array(2 * slots.length)
  for (let from = 0; from < slots.length; from += 2) {
    if (slots[from + 1] === 0) continue
    let at = slotOf(larger, slots[from] ?? 0)
    while (larger[at + 1] !== 0) at = nextSlot(larger, at)
    larger[at] = slots[from] ?? 0
    larger[at + 1] = slots[from + 1] ?? 0
  }
  return larger
}
