/**
 * Converts between keys and text without loss. A byte that is not part of valid UTF-8 becomes a
 * lone surrogate, U+DC80 to U+DCFF, which no valid text contains. Python names files the same way.
 */

import { isUtf8 } from 'node:buffer'
import { isUint8Array } from 'node:util/types'
import { keyFromBytes, type Key } from '../../base/key.ts'
import type { AnyKey } from '../transport/cluster-address.ts'

const ESCAPE = 0xdc00
const ESCAPED_BYTE = /([\udc80-\udcff])/u
/** Any other lone surrogate. UTF-8 would turn it into U+FFFD, and so merge different keys. */
const HALF_CHARACTER = /[\ud800-\udc7f\udd00-\udfff]/u
/** Matches the bytes that have the shape of one character, or else one byte. */
const SEQUENCE =
  /[\xc0-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf7][\x80-\xbf]{3}|[\x80-\xff]/g

export function keyOf(given: AnyKey, subject = 'a key'): Key {
  if (isUint8Array(given)) return keyFromBytes(given)
  if (typeof given !== 'string')
    throw new TypeError(`${subject} must be a string or a Uint8Array, not ${typeof given}`)
  const [half] = HALF_CHARACTER.exec(given) ?? []
  if (half) throw new TypeError(`a key contains half a character, ${JSON.stringify(half)}`)
  return keyFromBytes(bytesOfText(given))
}

export function bytesOfText(text: string): Buffer {
  if (!ESCAPED_BYTE.test(text)) return Buffer.from(text)
  const parts = text.split(ESCAPED_BYTE).map((part, index) => {
    return index % 2 === 0 ? Buffer.from(part) : Buffer.of(part.charCodeAt(0) - ESCAPE)
  })
  return Buffer.concat(parts)
}

export function decodeKey(key: Key): string {
  const whole = Buffer.from(key, 'latin1')
  if (isUtf8(whole)) return whole.toString()
  return key.replace(SEQUENCE, (sequence) => {
    const bytes = Buffer.from(sequence, 'latin1')
    if (isUtf8(bytes)) return bytes.toString()
    return String.fromCharCode(...Array.from(bytes, (byte) => ESCAPE + byte))
  })
}

/** Gives all spellings of a key one form, which the caller cannot change afterwards. */
export function asText(given: AnyKey, subject?: string): string {
  return decodeKey(keyOf(given, subject))
}
