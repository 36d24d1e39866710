/**
 * The last pages of a file that grows at its end. A direct write (O_DIRECT) must cover whole pages,
 * from aligned memory, so each one repeats the page in which the previous one ended.
 */

export const PAGE_BYTES = 4096
const ZEROS = Buffer.alloc(PAGE_BYTES)
/** Below this length, a call into C++ costs more than V8's own copy. */
const NATIVE_COPY_BYTES = 64

export class LastPages {
  /** The position of the first page in the file. */
  start = 0
  readonly #bytes: Buffer
  #used = 0

  /** `bytes` are whole pages. Nothing else may change them between two appends. */
  constructor(bytes: Buffer) {
    this.#bytes = bytes
  }

  /** The length of the file's contents. */
  get end(): number {
    return this.start + this.#used
  }

  /** The number of bytes to write at `start`. The last page is padded with zeros. */
  get length(): number {
    return Math.ceil(this.#used / PAGE_BYTES) * PAGE_BYTES
  }

  /**
   * Drops the full pages, and appends as many pieces as fit, from position `from` on. Returns the
   * position of the first piece that is left.
   */
  append(pieces: readonly Uint8Array[], from = 0): number {
    const kept = this.#used % PAGE_BYTES
    const dropped = this.#used - kept
    if (dropped > 0) this.#copy(this.#bytes.subarray(dropped, this.#used), 0)
    this.start += dropped
    this.#used = kept
    let next = from
    for (let piece = pieces[next]; piece !== undefined; piece = pieces[++next]) {
      if (this.#used + piece.length > this.#bytes.length) break
      this.#copy(piece, this.#used)
      this.#used += piece.length
    }
    // Within the same page, the rest is still zero.
    const isSamePage = dropped === 0 && kept > 0 && this.#used <= PAGE_BYTES
    if (!isSamePage) this.#bytes.fill(ZEROS, this.#used, this.length)
    return next
  }

  /** V8 copies into shared memory byte by byte, and Buffer's fill uses memcpy. */
  #copy(piece: Uint8Array, at: number): void {
    if (piece.length < NATIVE_COPY_BYTES) this.#bytes.set(piece, at)
    else this.#bytes.fill(piece, at, at + piece.length)
  }
}
