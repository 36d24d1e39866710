/**
 * Numbers keys in order of first appearance, in about 20 bytes for a key of any length.
 *
 * It keeps only a fingerprint of each key: the XOR of 96 random bits for each byte and its position
 * (tabulation hashing). Whatever the keys are, the chance that any two of a billion share one is
 * below 1 in 10^11.
 */

import { createHash, randomFillSync } from 'node:crypto'
import type { Key } from '../../base/key.ts'
import { Column } from './column.ts'

/** A longer key is replaced by its SHA-256. */
const TABULATED_BYTES = 256

let randomWords: Int32Array | undefined

export class KeyNumbering {
  readonly #words = (randomWords ??= randomFillSync(new Int32Array(3 * 256 * TABULATED_BYTES)))
  /** A hash table with chains. A link is a key's number plus one, and 0 ends a chain. */
  readonly #buckets = new Column()
  #bucketCount = 1024
  /** Four words for each key: its fingerprint, and the link to the next key in its bucket. */
  readonly #entries = new Column()
  #size = 0

  get size(): number {
    return this.#size
  }

  /** A new key gets the number `size`. */
  numberOf(key: Key): number {
    const isLong = key.length > TABULATED_BYTES
    const text = isLong ? createHash('sha256').update(key, 'latin1').digest('binary') : key
    const words = this.#words
    // A long key must differ from a short key that equals its digest.
    let a = isLong ? 1 : 0
    let b = 0
    let c = 0
    for (let i = 0; i < text.length; i++) {
      const at = 3 * (256 * i + text.charCodeAt(i))
      a ^= words[at] ?? 0
      b ^= words[at + 1] ?? 0
      c ^= words[at + 2] ?? 0
    }
    return this.#find(a, b, c) ?? this.#add(a, b, c)
  }

  #find(a: number, b: number, c: number): number | undefined {
    const entries = this.#entries
    for (let link = this.#buckets.get(a & (this.#bucketCount - 1)); link !== 0;) {
      const at = 4 * (link - 1)
      if (entries.get(at) === a && entries.get(at + 1) === b && entries.get(at + 2) === c)
        return link - 1
      link = entries.get(at + 3)
    }
    return undefined
  }

  #add(a: number, b: number, c: number): number {
    if (this.#size === this.#bucketCount) this.#doubleBuckets()
    const number = this.#size++
    this.#entries.set(4 * number, a)
    this.#entries.set(4 * number + 1, b)
    this.#entries.set(4 * number + 2, c)
    this.#link(number)
    return number
  }

  #link(number: number): void {
    const bucket = this.#entries.get(4 * number) & (this.#bucketCount - 1)
    this.#entries.set(4 * number + 3, this.#buckets.get(bucket))
    this.#buckets.set(bucket, number + 1)
  }

  #doubleBuckets(): void {
    for (let bucket = 0; bucket < this.#bucketCount; bucket++) this.#buckets.set(bucket, 0)
    this.#bucketCount *= 2
    for (let number = 0; number < this.#size; number++) this.#link(number)
  }
}
