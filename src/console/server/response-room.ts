/**
 * Reserves memory for a console response while it grows. Every list of keys or values goes through
 * it, because a limit on their number does not bound their size.
 */

import type { Key } from '../../base/key.ts'
import type { Caller } from '../../server/caller.ts'
import { base64 } from './prefix.ts'

export class ResponseRoom {
  readonly #caller: Pick<Caller, 'reserve'>
  #bytes = 0

  constructor(caller: Pick<Caller, 'reserve'>) {
    this.#caller = caller
  }

  /**
   * Counts bytes that the call keeps. Throws if there is no room for them, and the whole call then
   * runs again. So a call must not use it after it has written.
   */
  take(bytes: number): void {
    this.#bytes += bytes
    this.#caller.reserve?.(this.#bytes, this.#bytes)
  }

  /** Encodes a key or a value for the response. Throws like `take`. */
  base64(data: Key | Uint8Array): string {
    this.take(Math.ceil((data.length * 4) / 3))
    return typeof data === 'string' ? base64(data) : Buffer.from(data).toString('base64')
  }
}
