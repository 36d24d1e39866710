/**
 * LevelDB's log file format: records are split into fragments, and no fragment crosses a 32 KiB
 * boundary.
 *
 *     fragment   checksum of the rest, 4 bytes | length of the data, 2 | type, 1 | data
 *     type       1 whole record, 2 its first fragment, 3 one in the middle, 4 its last
 *     entry      a record that puts one: sequence, 8 bytes | count 1, 4 | put 1, 1 | key | value
 *
 * Format: LevelDB 1.20, doc/log_format.txt, db/write_batch.cc.
 */

import { crc32c, rangeCrc32c, viewOf } from '../native-crc32c.ts'
import { asBuffer } from '../uint64.ts'
import { ByteReader } from './byte-reader.ts'

const BLOCK_BYTES = 32 * 1024
const HEADER_BYTES = 7
const TYPE_AT = 6
const WHOLE = 1
const FIRST = 2
const MIDDLE = 3
const LAST = 4
const PUT = 1
const KEY_LENGTH_AT = 13
const VARINT_BYTES_MAX = 10
/** A fragment's checksum continues from that of its type. */
const TYPE_CHECKSUMS = Uint32Array.from({ length: LAST + 1 }, (_, type) =>
  crc32c(Uint8Array.of(type)),
)

/** LevelDB stores checksums rotated, because a CRC over data that contains CRCs is weak. */
export function masked(crc: number): number {
  return (((crc >>> 15) | (crc << 17)) + 0xa282_ead8) >>> 0
}

/**
 * Yields the records of a file up to the first bad one. That is a torn tail if it is in the last
 * block, and damage otherwise. `content` begins at `start` in the file, between two records.
 */
export function* logRecords(content: Buffer, start = 0): Generator<Buffer | 'damaged'> {
  const view = viewOf(content)
  let fragments: Buffer[] = []
  let offset = 0
  while (offset + HEADER_BYTES <= content.length) {
    const left = BLOCK_BYTES - ((start + offset) % BLOCK_BYTES)
    if (left < HEADER_BYTES) {
      offset += left
      continue
    }
    const end = offset + HEADER_BYTES + content.readUInt16LE(offset + 4)
    const type = content[offset + TYPE_AT] ?? 0
    const isWhole = type >= WHOLE && type <= LAST && end <= content.length
    if (
      !isWhole ||
      content.readUInt32LE(offset) !== masked(rangeCrc32c(view, offset + TYPE_AT, end))
    ) {
      if (offset + left < content.length) yield 'damaged'
      return
    }
    if (type === WHOLE || type === FIRST) fragments = []
    fragments.push(content.subarray(offset + HEADER_BYTES, end))
    if (type === WHOLE || type === LAST) yield Buffer.concat(fragments)
    offset = end
  }
}

/**
 * Encodes a record with one put. For each key, LevelDB uses the entry with the highest `sequence`.
 */
export function putRecord(
  offset: number,
  sequence: number,
  key: Uint8Array,
  value: Uint8Array,
): Buffer[] {
  return recordPieces(offset, [headOf(sequence, key, value.length), asBuffer(value)])
}

/** Returns the value in a record that `putRecord` has encoded. */
export function valueOfPut(record: Buffer): Buffer {
  const reader = new ByteReader(record.subarray(KEY_LENGTH_AT))
  reader.bytes(reader.varint())
  return reader.bytes(reader.varint())
}

/**
 * Frames the concatenation of `parts` as one record, to be written at `offset`. Fragments may end
 * anywhere, so each part gets its own and nothing is copied.
 */
export function recordPieces(offset: number, parts: readonly Buffer[]): Buffer[] {
  const pieces: Buffer[] = []
  let at = offset
  for (const [i, part] of parts.entries()) {
    let from = 0
    do {
      const left = BLOCK_BYTES - (at % BLOCK_BYTES)
      const padding = left < HEADER_BYTES ? left : 0
      const room = BLOCK_BYTES - ((at + padding) % BLOCK_BYTES) - HEADER_BYTES
      const data = part.subarray(from, from + room)
      const isFirst = i === 0 && from === 0
      from += data.length
      const isLast = i === parts.length - 1 && from === part.length
      const type = isFirst ? (isLast ? WHOLE : FIRST) : isLast ? LAST : MIDDLE
      pieces.push(headerOf(padding, type, data), data)
      at += padding + HEADER_BYTES + data.length
    } while (from < part.length)
  }
  return pieces
}

/** A fragment's header, after the zeros that fill the rest of the previous block. */
function headerOf(padding: number, type: number, data: Buffer): Buffer {
  const header = Buffer.allocUnsafe(padding + HEADER_BYTES).fill(0)
  header.writeUInt32LE(masked(crc32c(data, TYPE_CHECKSUMS[type])), padding)
  header.writeUInt16LE(data.length, padding + 4)
  header[padding + TYPE_AT] = type
  return header
}

/** The bytes before the value in a record that puts one entry. */
function headOf(sequence: number, key: Uint8Array, valueBytes: number): Buffer {
  const head = Buffer.allocUnsafe(KEY_LENGTH_AT + key.length + 2 * VARINT_BYTES_MAX)
  head.writeUInt32LE(sequence % 2 ** 32, 0)
  head.writeUInt32LE(Math.floor(sequence / 2 ** 32), 4)
  head.writeUInt32LE(1, 8)
  head[12] = PUT
  const keyAt = writeVarint(head, KEY_LENGTH_AT, key.length)
  head.set(key, keyAt)
  return head.subarray(0, writeVarint(head, keyAt + key.length, valueBytes))
}

export function varint(value: number): Buffer {
  const bytes = Buffer.allocUnsafe(VARINT_BYTES_MAX)
  return bytes.subarray(0, writeVarint(bytes, 0, value))
}

/** Returns the offset after the number. */
function writeVarint(bytes: Buffer, start: number, value: number): number {
  let at = start
  let rest = value
  for (; rest >= 128; rest = Math.floor(rest / 128)) bytes[at++] = (rest % 128) | 128
  bytes[at] = rest
  return at + 1
}
