/** Reads LevelDB's varints and byte strings. Sets `failed` if the input runs out. */

export class ByteReader {
  readonly #bytes: Buffer
  #offset: number
  failed: boolean

  constructor(bytes: Buffer) {
    this.#bytes = bytes
    this.#offset = 0
    this.failed = false
  }

  get hasMore(): boolean {
    return !this.failed && this.#offset < this.#bytes.length
  }

  varint(): number {
    let value = 0
    for (let scale = 1; scale < 2 ** 63; scale *= 128) {
      const byte = this.#bytes[this.#offset++]
      if (byte === undefined) break
      value += (byte & 127) * scale
      if (byte < 128) return value
    }
    this.failed = true
    return 0
  }

  bytes(length: number): Buffer {
    const start = this.#offset
    this.#offset += length
    if (this.#offset > this.#bytes.length) this.failed = true
    return this.#bytes.subarray(start, this.#offset)
  }
}
