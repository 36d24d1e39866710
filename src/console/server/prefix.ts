/** Keys and prefixes as the page asks for them, and as it is told them. */

import { endOfPrefix } from '../../base/key-range.ts'
import { EMPTY_KEY, keyToBytes, ZERO_KEY, type Key } from '../../base/key.ts'

/** Where a page that goes on from `after` begins: the caller may read nothing before the prefix. */
export function startOfPage(prefix: Key, after: Key): Key {
  return after > prefix ? after : prefix
}

/** What a request asks to read, in the API's form. */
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
