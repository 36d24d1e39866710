/**
 * One native write batch that is filled and written again and again.
 *
 * The package frees a batch only in a full GC, and V8 does not know its size. With a new batch for
 * each write, a copy of every value stays in memory until then. The package's public methods close
 * a batch after one write, so this uses the methods that abstract-level specifies for
 * implementations. They copy keys and values before they return.
 */

import type { ClassicLevel } from 'classic-level'

import { assert } from '../../base/assert.ts'

export interface WriteBatch {
  put(key: Uint8Array, value: Uint8Array): void
  del(key: Uint8Array): void
  /** Writes without a sync. */
  write(): Promise<void>
}

interface NativeBatch {
  _put(key: Uint8Array, value: Uint8Array): void
  _del(key: Uint8Array): void
  _write(options: object): Promise<void>
  _clear(): void
}

export class ReusedBatch implements WriteBatch {
  readonly #db: ClassicLevel<Uint8Array, Uint8Array>
  readonly #native: NativeBatch
  /** While this is set, another thread reads the native batch. */
  #isWriting = false

  /** `db` must be open. */
  constructor(db: ClassicLevel<Uint8Array, Uint8Array>) {
    this.#db = db
    this.#native = db.batch() as unknown as NativeBatch
  }

  put(key: Uint8Array, value: Uint8Array): void {
    this.#checkIdle()
    this.#native._put(key, value)
  }

  del(key: Uint8Array): void {
    this.#checkIdle()
    this.#native._del(key)
  }

  /** The batch is empty again when the promise settles. */
  async write(): Promise<void> {
    this.#checkIdle()
    // The native code would use a database that has been freed.
    assert(this.#db.status === 'open', 'a batch is written to an open database')
    this.#isWriting = true
    try {
      await this.#native._write({})
    } finally {
      this.#native._clear()
      this.#isWriting = false
    }
  }

  #checkIdle(): void {
    assert(!this.#isWriting, 'a batch is not used while it is being written')
  }
}
