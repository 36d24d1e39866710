/**
 * Keys inside the program. A `Key` is a latin1 string with one character per byte, so its `<` is
 * byte order, it works as a Map key, and it owns its memory. It is never a UTF-8 string: the key
 * bytes c3 a9 are the two characters "Ã©", not "é".
 */

import type { ByteString } from './byte-string.ts'

export type Key = ByteString

/** The empty key. Never stored; on the wire it means "not given". */
export const EMPTY_KEY = '' as Key

/** The one-byte key 0x00, which as `range_end` means "no upper bound" in etcd's API. */
export const ZERO_KEY = '\0' as Key

/** Node's method behind `toString('latin1')`. */
interface NativeStrings {
  readonly latin1Slice: (this: Uint8Array, start: number, end: number) => string
}

const { latin1Slice } = Buffer.prototype as unknown as NativeStrings

/** V8 keeps a typed array of up to this many bytes on its heap. */
const ON_HEAP_BYTES_MAX = 64
const scratch = Buffer.alloc(ON_HEAP_BYTES_MAX)

/**
 * Copies a short array first. Node 24 would otherwise move it out of the V8 heap, which costs
 * several times as much as the whole conversion.
 */
export function keyFromBytes(bytes: Uint8Array, start = 0, end = bytes.length): Key {
  if (bytes.length > ON_HEAP_BYTES_MAX || end > bytes.length)
    return latin1Slice.call(bytes, start, end) as Key
  scratch.set(bytes)
  return latin1Slice.call(scratch, start, end) as Key
}

/** Converts text to a key as UTF-8. For keys that the program creates, and for tests. */
export function keyFromText(text: string): Key {
  return Buffer.from(text, 'utf8').toString('latin1') as Key
}

export function keyToBytes(key: Key): Uint8Array {
  return Buffer.from(key, 'latin1')
}
