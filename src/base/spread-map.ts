/**
 * A map for very many keys. A growing Map rehashes all its entries at once, which blocks the thread
 * for 15 ms at 200,000 keys. This spreads the keys over many small maps, each of which grows in
 * microseconds and at a different time.
 */

import type { Key } from './key.ts'

const PARTS = 256
/** Only the end of a long key is hashed, since that is where keys differ. */
const HASHED_LENGTH = 64
/** The FNV-1a prime. */
const PRIME = 0x01000193

export class SpreadMap<Value extends object> {
  /** Created on first use. */
  readonly #parts: (Map<Key, Value> | undefined)[]
  #size: number

  constructor() {
    this.#parts = Array.from({ length: PARTS })
    this.#size = 0
  }

  get size(): number {
    return this.#size
  }

  get(key: Key): Value | undefined {
    return this.#parts[partOf(key)]?.get(key)
  }

  set(key: Key, value: Value): void {
    const part = (this.#parts[partOf(key)] ??= new Map<Key, Value>())
    this.#size -= part.size
    part.set(key, value)
    this.#size += part.size
  }

  delete(key: Key): void {
    if (this.#parts[partOf(key)]?.delete(key) === true) this.#size--
  }

  clear(): void {
    this.#parts.fill(undefined)
    this.#size = 0
  }

  /** Unordered. The map may change during iteration; entries added then may be skipped. */
  *[Symbol.iterator](): Generator<readonly [Key, Value]> {
    for (const part of this.#parts) if (part !== undefined) yield* part
  }
}

/** The upper 8 bits of a hash. */
function partOf(key: Key): number {
  let hash = 0
  for (let at = Math.max(0, key.length - HASHED_LENGTH); at < key.length; at++) {
    hash = Math.imul(hash ^ key.charCodeAt(at), PRIME)
  }
  return hash >>> 24
}
