/**
 * The last pages of a file that grows at its end. A direct write (O_DIRECT) must cover whole pages,
 * from aligned memory, so each one repeats the page in which the previous one ended.
 */

export const PAGE_BYTES = 4096

/** Returns zeros that start at a page boundary: V8 maps pages for a resizable buffer. */
export function alignedZeros(length: number): Uint8Array {
  const Resizable = ArrayBuffer as new (length: number, options: object) => ArrayBuffer
  return new Uint8Array(new Resizable(length, { maxByteLength: length }), 0, length)
}

/** A closed file's buffer goes to the next file, because fresh memory costs more than the write. */
let spare: Uint8Array | undefined
const SPARE_BYTES_MAX = 32 * 1024 * 1024

function bufferFor(length: number): Uint8Array {
  const kept = spare
  spare = undefined
  return kept !== undefined && kept.length >= length ? kept : alignedZeros(2 * length)
}

export class LastPages {
  /** The position of the first page in the file. */
  start = 0
  #bytes = alignedZeros(PAGE_BYTES)
  #used = 0

  /** The length of the file's contents. */
  get end(): number {
    return this.start + this.#used
  }

  /** Returns the pages to write at `start`, padded with zeros. They are valid until the next call. */
  append(pieces: readonly Uint8Array[]): Uint8Array {
    const kept = this.#used % PAGE_BYTES
    const dropped = this.#used - kept
    let used = kept
    for (const { length } of pieces) used += length
    const length = Math.ceil(used / PAGE_BYTES) * PAGE_BYTES
    const before = this.#bytes
    const bytes = length > before.length ? bufferFor(length) : before
    if (dropped > 0 || bytes !== before) bytes.set(before.subarray(dropped, this.#used))
    let at = kept
    for (const piece of pieces) {
      bytes.set(piece, at)
      at += piece.length
    }
    this.start += dropped
    this.#bytes = bytes
    this.#used = used
    return bytes.fill(0, used, length).subarray(0, length)
  }

  /** Call it after the last write has ended. */
  release(): void {
    if (this.#bytes.length <= SPARE_BYTES_MAX) spare = this.#bytes
    this.#bytes = new Uint8Array(0)
  }
}
