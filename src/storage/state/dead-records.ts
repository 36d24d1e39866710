/**
 * A list of records that a compaction has discarded, and that are still in the database. There may
 * be millions, so they are packed:
 *
 *     17 bytes of the revision key | 't' for a tombstone, or 0 | 4 bytes: a hash of the user's key
 *
 * The list only grows, so `packed` is a snapshot that later additions do not change.
 */

import { assert } from '../../base/assert.ts'
import { keyFromBytes, type Key } from '../../base/key.ts'
import { REVISION_BYTES } from '../../mvcc/revision.ts'
import { asBuffer } from '../uint64.ts'

const HASH_AT = REVISION_BYTES + 1
const ENTRY_BYTES = HASH_AT + 4

export class DeadRecords {
  #bytes: Buffer
  #end: number

  /** Never writes to `packed`. */
  constructor(packed: Uint8Array = Buffer.alloc(0)) {
    assert(packed.length % ENTRY_BYTES === 0, 'a list of dead records has whole entries')
    this.#bytes = asBuffer(packed)
    this.#end = packed.length
  }

  get count(): number {
    return this.#end / ENTRY_BYTES
  }

  get packed(): Uint8Array {
    return this.#bytes.subarray(0, this.#end)
  }

  add(revisionKey: Key, keyHash: number): void {
    if (this.#end === this.#bytes.length) {
      const larger = Buffer.alloc(Math.ceil(1.5 * this.count + 16) * ENTRY_BYTES)
      larger.set(this.#bytes)
      this.#bytes = larger
    }
    this.#bytes.write(revisionKey, this.#end, 'latin1')
    this.#bytes.writeInt32LE(keyHash, this.#end + HASH_AT)
    this.#end += ENTRY_BYTES
  }

  isTombstone(at: number): boolean {
    return this.#bytes[at * ENTRY_BYTES + REVISION_BYTES] !== 0
  }

  revisionKey(at: number): Key {
    const start = at * ENTRY_BYTES
    const length = this.isTombstone(at) ? REVISION_BYTES + 1 : REVISION_BYTES
    return keyFromBytes(this.#bytes, start, start + length)
  }

  keyHash(at: number): number {
    return this.#bytes.readInt32LE(at * ENTRY_BYTES + HASH_AT)
  }
}

/** FNV-1a. The saved index stores these hashes, so another function needs another format. */
export function hashOfKey(key: Key): number {
  let hash = 0x811c_9dc5 | 0
  for (let at = 0; at < key.length; at++) hash = Math.imul(hash ^ key.charCodeAt(at), 0x0100_0193)
  return hash
}
