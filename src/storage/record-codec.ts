/**
 * Encodes state records for LevelDB. The key gets a one-byte prefix, and the value is followed by a
 * CRC-32C of the prefixed key and the value. LevelDB does not verify its own checksums when it
 * reads a table, so this one is what detects a flipped bit.
 */

import type { Key } from '../base/key.ts'
import { rangeCrc32c, viewOf } from './native-crc32c.ts'

export const RECORD_PREFIX = 2
export const CHECKSUM_BYTES = 4
const KEPT_SCRATCH_BYTES = 4 * 1024 * 1024
/** A new buffer has some room to spare, so that slightly longer contents do not replace it. */
const GROWTH = 9 / 8

/** Frames are cached for values up to this length, which also bounds the size of the cache. */
const FRAMED_VALUE_BYTES = 1024

/** A key and a value in scratch memory, valid until the next call. */
export interface EncodedRecord {
  readonly key: Buffer
  readonly value: Buffer
}

/**
 * Views for records of one size. They are cached because creating them costs as much as filling
 * them.
 */
interface Frame extends EncodedRecord {
  readonly bytes: Buffer
  readonly view: DataView
  /** The offset of the checksum. */
  readonly valueEnd: number
}

export class RecordCodec {
  #scratch: Buffer
  /** Keyed by value length. */
  readonly #frames: Map<number, Frame>

  constructor() {
    this.#scratch = Buffer.allocUnsafeSlow(64 * 1024)
    this.#frames = new Map()
  }

  /** The key as stored, in scratch memory. */
  key(key: Key): Buffer {
    const bytes = this.#room(1 + key.length)
    bytes[0] = RECORD_PREFIX
    bytes.write(key, 1, 'latin1')
    return bytes.subarray(0, 1 + key.length)
  }

  encode(key: Key, value: Uint8Array): EncodedRecord {
    const frame = this.#frame(key.length, value.length)
    const { bytes, view, valueEnd } = frame
    bytes[0] = RECORD_PREFIX
    bytes.write(key, 1, 'latin1')
    bytes.set(value, 1 + key.length)
    view.setUint32(valueEnd, rangeCrc32c(view, 0, valueEnd))
    return frame
  }

  /** Nearly all keys have the same length. */
  #frame(keyLength: number, valueLength: number): Frame {
    const kept = this.#frames.get(valueLength)
    if (kept?.key.length === 1 + keyLength) return kept
    const keyEnd = 1 + keyLength
    const valueEnd = keyEnd + valueLength
    const end = valueEnd + CHECKSUM_BYTES
    const bytes = this.#room(end)
    const frame: Frame = {
      bytes,
      view: viewOf(bytes),
      valueEnd,
      key: bytes.subarray(0, keyEnd),
      value: bytes.subarray(keyEnd, end),
    }
    if (valueLength <= FRAMED_VALUE_BYTES) this.#frames.set(valueLength, frame)
    return frame
  }

  #room(length: number): Buffer {
    if (length > KEPT_SCRATCH_BYTES) return Buffer.allocUnsafeSlow(length)
    if (length > this.#scratch.length) {
      this.#scratch = Buffer.allocUnsafeSlow(
        Math.min(Math.ceil(length * GROWTH), KEPT_SCRATCH_BYTES),
      )
    }
    return this.#scratch
  }
}

/** Returns a view of a stored record's value, or undefined if it is damaged. */
export function decodeRecord(storedKey: Uint8Array, stored: Uint8Array): Uint8Array | undefined {
  const isWhole = isRecordIntact(
    viewOf(storedKey),
    storedKey.length,
    viewOf(stored),
    0,
    stored.length,
  )
  return isWhole ? stored.subarray(0, stored.length - CHECKSUM_BYTES) : undefined
}

/**
 * Verifies a record's checksum. The key is at the start of `keys`, the value at [start, end) of
 * `values`.
 */
export function isRecordIntact(
  keys: DataView,
  keyLength: number,
  values: DataView,
  start: number,
  end: number,
): boolean {
  const valueEnd = end - CHECKSUM_BYTES
  if (valueEnd < start) return false
  const keyChecksum = rangeCrc32c(keys, 0, keyLength)
  return rangeCrc32c(values, start, valueEnd, keyChecksum) === values.getUint32(valueEnd)
}

/** The stored form of a scan bound. */
export function storedBound(key: Uint8Array): Buffer {
  const bytes = Buffer.allocUnsafe(1 + key.length)
  bytes[0] = RECORD_PREFIX
  bytes.set(key, 1)
  return bytes
}
