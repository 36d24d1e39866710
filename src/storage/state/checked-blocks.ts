/**
 * A file format of checksummed blocks:
 *
 *     length, 4 bytes | CRC-32C, 4 bytes | block | …
 *
 * A very long block is split into parts. All but the last are flagged in their length and checksum.
 * So a damaged length cannot make a reader buffer the rest of the file.
 */

import { rangeCrc32c, viewOf } from '../native-crc32c.ts'

const HEAD_BYTES = 8
const PART_BYTES_MAX = 16 * 1024 * 1024
/** Added to the length of a part that is not the last. */
const IS_CONTINUED = 2 ** 31
/** Blocks are batched into writes of about this size. */
const PIECE_BYTES = 256 * 1024

export async function* toPieces(
  blocks: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array, void> {
  let waiting: Uint8Array[] = []
  let bytes = 0
  for await (const block of blocks) {
    for (const part of partsOf(block)) waiting.push(part)
    bytes += HEAD_BYTES + block.length
    if (bytes < PIECE_BYTES) continue
    yield Buffer.concat(waiting)
    waiting = []
    bytes = 0
  }
  yield Buffer.concat(waiting)
}

/** Yields the header and the data of each part. */
function* partsOf(block: Uint8Array): Generator<Uint8Array> {
  let at = 0
  do {
    const part = block.subarray(at, at + PART_BYTES_MAX)
    at += part.length
    const mark = at < block.length ? IS_CONTINUED : 0
    const head = Buffer.allocUnsafe(HEAD_BYTES)
    head.writeUInt32LE(mark + part.length, 0)
    head.writeUInt32LE(rangeCrc32c(viewOf(part), 0, part.length, mark), 4)
    yield head
    yield part
  } while (at < block.length)
}

/**
 * Stops before the first damaged or incomplete block. A block is valid until the next one is
 * requested.
 */
export async function* fromPieces(
  pieces: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array, void> {
  let memory = Buffer.alloc(0)
  let length = 0
  const parts: Uint8Array[] = []
  for await (const piece of pieces) {
    if (length + piece.length > memory.length) {
      const larger = Buffer.allocUnsafeSlow(2 * (length + piece.length))
      larger.set(memory.subarray(0, length))
      memory = larger
    }
    memory.set(piece, length)
    length += piece.length
    let at = 0
    while (length - at >= HEAD_BYTES) {
      const head = memory.readUInt32LE(at)
      const mark = head < IS_CONTINUED ? 0 : IS_CONTINUED
      const start = at + HEAD_BYTES
      const end = start + head - mark
      if (end - start > PART_BYTES_MAX) return
      if (end > length) break
      if (rangeCrc32c(viewOf(memory), start, end, mark) !== memory.readUInt32LE(at + 4)) return
      const part = memory.subarray(start, end)
      if (mark !== 0) parts.push(Buffer.from(part))
      else yield parts.length === 0 ? part : Buffer.concat([...parts.splice(0), part])
      at = end
    }
    memory.copyWithin(0, at, length)
    length -= at
  }
}
