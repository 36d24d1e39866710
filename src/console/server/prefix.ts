/** Conversions between the console's keys and prefixes and the store's. */

import { endOfPrefix } from '../../base/key-range.ts'
import { EMPTY_KEY, keyToBytes, ZERO_KEY, type Key } from '../../base/key.ts'

/** A key range in the API's form. */
export interface KeyPair {
  readonly key: Key
  readonly rangeEnd: Key
}

export function pairOfKey(key: Key): KeyPair {
  return { key, rangeEnd: EMPTY_KEY }
}

export function pairOfPrefix(prefix: Key): KeyPair {
  return { key: prefix || ZERO_KEY, rangeEnd: endOfPrefix(prefix) ?? ZERO_KEY }
}

export function base64(key: Key): string {
  return Buffer.from(keyToBytes(key)).toString('base64')
}
