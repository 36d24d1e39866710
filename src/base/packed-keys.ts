/**
 * Ascending keys in one string, for leaves of large maps: a string for each key takes two to four
 * times the memory, and the garbage collector visits every one of them.
 *
 *     registry/pods/a  registry/pods/bc  registry/pods/d
 *
 *     prefix   registry/pods/
 *     text     ends of the suffixes (1, 3, 4)  a b c d
 */

import { keyFromBytes, type Key } from './key.ts'

/** The characters per end offset, in short texts and in long ones. */
const SHORT_WIDTH = 2
const LONG_WIDTH = 4
const SHORT_MAX = 0xffff
const KEPT_SCRATCH_BYTES = 1024 * 1024

/** Node's method behind `write(text, start, length, 'latin1')`. */
interface NativeStrings {
  readonly latin1Write: (this: Buffer, text: string, start: number, length: number) => number
}

const { latin1Write } = Buffer.prototype as unknown as NativeStrings

/** Valid until the next call of `room`. */
let scratch = Buffer.allocUnsafeSlow(16 * 1024)

export class PackedKeys {
  readonly length: number
  readonly prefix: string
  readonly text: string
  readonly #width: number

  /** Takes the fields of an earlier instance, for example from a saved index. */
  constructor(length: number, prefix: string, text: string) {
    this.length = length
    this.prefix = prefix
    this.text = text
    this.#width = text.length - length * SHORT_WIDTH <= SHORT_MAX ? SHORT_WIDTH : LONG_WIDTH
  }

  /** The total length of the keys when they are unpacked. */
  get keyBytes(): number {
    return this.text.length + this.length * (this.prefix.length - this.#width)
  }

  static of(keys: readonly Key[]): PackedKeys {
    const first = keys[0] ?? ''
    const prefixLength = sharedLength(first, keys.at(-1) ?? '')
    let suffixBytes = 0
    for (const key of keys) suffixBytes += key.length - prefixLength
    const width = suffixBytes <= SHORT_MAX ? SHORT_WIDTH : LONG_WIDTH
    const headBytes = keys.length * width
    const bytes = room(headBytes + suffixBytes)
    let at = headBytes
    for (let i = 0; i < keys.length; i++) {
      const key = keys[i]!
      for (let c = prefixLength; c < key.length; c++) bytes[at++] = key.charCodeAt(c)
      const end = at - headBytes
      bytes[i * width] = end & 0xff
      bytes[i * width + 1] = (end >>> 8) & 0xff
      if (width === SHORT_WIDTH) continue
      bytes[i * width + 2] = (end >>> 16) & 0xff
      bytes[i * width + 3] = end >>> 24
    }
    const prefix = keyFromBytes(Buffer.from(first.slice(0, prefixLength), 'latin1'))
    return new PackedKeys(keys.length, prefix, keyFromBytes(bytes, 0, at))
  }

  at(position: number): Key {
    const { prefix, text } = this
    return (prefix + text.slice(this.#start(position), this.#end(position))) as Key
  }

  isAt(position: number, key: Key): boolean {
    if (position >= this.length || !key.startsWith(this.prefix)) return false
    const start = this.#start(position)
    const from = this.prefix.length
    const size = this.#end(position) - start
    if (key.length - from !== size) return false
    const { text } = this
    for (let i = 0; i < size; i++) {
      if (text.charCodeAt(start + i) !== key.charCodeAt(from + i)) return false
    }
    return true
  }

  /** The first position whose key is >= key. */
  lowerBound(key: Key): number {
    if (!key.startsWith(this.prefix)) return key < this.prefix ? 0 : this.length
    const { text, length } = this
    const width = this.#width
    const from = this.prefix.length
    const suffixLength = key.length - from
    let low = 0
    let high = length
    while (low < high) {
      const middle = (low + high) >>> 1
      const start = startOf(text, length, width, middle)
      const size = endOf(text, length, width, middle) - start
      const shared = size < suffixLength ? size : suffixLength
      let i = 0
      while (i < shared && text.charCodeAt(start + i) === key.charCodeAt(from + i)) i++
      const isLess =
        i < shared ? text.charCodeAt(start + i) < key.charCodeAt(from + i) : size < suffixLength
      if (isLess) low = middle + 1
      else high = middle
    }
    return low
  }

  /** Returns a copy with `key`, which must be new, inserted at `position`. */
  with(position: number, key: Key): PackedKeys {
    const { prefix, text, length } = this
    const size = key.length - prefix.length
    const headBytes = length * SHORT_WIDTH
    const isShort = this.#width === SHORT_WIDTH && text.length - headBytes + size <= SHORT_MAX
    if (length === 0 || !isShort || !key.startsWith(prefix)) {
      return PackedKeys.of(this.all().toSpliced(position, 0, key))
    }
    const bytes = room(text.length + SHORT_WIDTH + size)
    const start = this.#start(position) + SHORT_WIDTH
    const textEnd = text.length + SHORT_WIDTH
    // Shift the text by one end offset, then move the earlier offsets back into place.
    latin1Write.call(bytes, text, SHORT_WIDTH, text.length)
    bytes.copyWithin(0, SHORT_WIDTH, (position + 1) * SHORT_WIDTH)
    bytes.copyWithin(start + size, start, textEnd)
    for (let i = 0; i < size; i++) bytes[start + i] = key.charCodeAt(prefix.length + i)
    const newEnd = start + size - headBytes - SHORT_WIDTH
    bytes[position * SHORT_WIDTH] = newEnd & 0xff
    bytes[position * SHORT_WIDTH + 1] = newEnd >>> 8
    for (let at = (position + 1) * SHORT_WIDTH; at <= headBytes; at += SHORT_WIDTH) {
      const end = (bytes[at]! | (bytes[at + 1]! << 8)) + size
      bytes[at] = end & 0xff
      bytes[at + 1] = end >>> 8
    }
    return new PackedKeys(length + 1, prefix, keyFromBytes(bytes, 0, textEnd + size))
  }

  /** Returns independent strings, so that keeping one does not keep the others alive. */
  all(): Key[] {
    const { prefix, text, length } = this
    const prefixLength = prefix.length
    // Write the prefix in front of each suffix in turn, overwriting the previous suffix.
    const textAt = 2 * prefixLength
    const bytes = room(textAt + text.length)
    latin1Write.call(bytes, prefix, 0, prefixLength)
    latin1Write.call(bytes, text, textAt, text.length)
    const keys: Key[] = []
    for (let position = 0; position < length; position++) {
      const rest = textAt + this.#start(position)
      for (let i = 0; i < prefixLength; i++) bytes[rest - prefixLength + i] = bytes[i]!
      keys.push(keyFromBytes(bytes, rest - prefixLength, textAt + this.#end(position)))
    }
    return keys
  }

  /** Returns where a key's suffix starts in the text. */
  #start(position: number): number {
    return startOf(this.text, this.length, this.#width, position)
  }

  #end(position: number): number {
    return endOf(this.text, this.length, this.#width, position)
  }
}

function startOf(text: string, length: number, width: number, position: number): number {
  return position === 0 ? length * width : endOf(text, length, width, position - 1)
}

function endOf(text: string, length: number, width: number, position: number): number {
  const at = position * width
  const low = text.charCodeAt(at) | (text.charCodeAt(at + 1) << 8)
  if (width === SHORT_WIDTH) return length * SHORT_WIDTH + low
  const high = text.charCodeAt(at + 2) | (text.charCodeAt(at + 3) << 8)
  return length * LONG_WIDTH + low + high * 0x1_0000
}

function sharedLength(a: string, b: string): number {
  const most = Math.min(a.length, b.length)
  let length = 0
  while (length < most && a.charCodeAt(length) === b.charCodeAt(length)) length++
  return length
}

function room(bytes: number): Buffer {
  if (bytes > KEPT_SCRATCH_BYTES) return Buffer.allocUnsafeSlow(bytes)
  if (bytes > scratch.length) {
    scratch = Buffer.allocUnsafeSlow(Math.min(2 * bytes, KEPT_SCRATCH_BYTES))
  }
  return scratch
}
