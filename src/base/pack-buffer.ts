/** A growing buffer for MessagePack that is put together from parts, which msgpackr cannot do. */

const FIXMAP = 0x80
const FIXARRAY = 0x90
/** The next two types have lengths of 16 and 32 bits. */
const BIN_8 = 0xc4
const ARRAY_32 = 0xdd
const MAP_32 = 0xdf
/** The length that fits in the first byte of an array or a map. */
const LONGEST_FIX = 15
const LONG_BYTES = 4096
/** `clear` keeps this much memory, or this multiple of the contents. */
const KEPT = { bytes: 1024 * 1024, factor: 8 }

export class PackBuffer {
  /** Lower it to drop the end. The memory is kept. */
  size = 0
  readonly #allocate: (length: number) => ArrayBufferLike
  #memory: Buffer = Buffer.alloc(0)

  constructor(allocate = (length: number): ArrayBufferLike => new ArrayBuffer(length)) {
    this.#allocate = allocate
  }

  /** A view of the contents. */
  get bytes(): Buffer {
    return this.#memory.subarray(0, this.size)
  }

  append(bytes: Uint8Array): void {
    this.reserve(bytes.length)
    // `fill` costs more per call, but `set` copies shared memory byte by byte.
    if (bytes.length < LONG_BYTES) this.#memory.set(bytes, this.size)
    else this.#memory.fill(bytes, this.size, this.size + bytes.length)
    this.size += bytes.length
  }

  /** Starts an array, whose items must follow. */
  arrayHead(length: number): void {
    if (length > LONGEST_FIX) this.longArrayHead(length)
    else this.#byte(FIXARRAY + length)
  }

  /** Like `arrayHead`, but always with a 32-bit count. */
  longArrayHead(length: number): void {
    this.#head(ARRAY_32, length)
  }

  /** Starts a map, whose keys and values must follow. */
  mapHead(length: number): void {
    if (length > LONGEST_FIX) this.longMapHead(length)
    else this.#byte(FIXMAP + length)
  }

  /** Like `mapHead`, but always with a 32-bit count. */
  longMapHead(length: number): void {
    this.#head(MAP_32, length)
  }

  /** Uses the shortest head, as msgpackr does. */
  binary(bytes: Uint8Array): void {
    const step = bytes.length < 2 ** 8 ? 0 : bytes.length < 2 ** 16 ? 1 : 2
    this.#head(BIN_8 + step, bytes.length, 2 ** step)
    this.append(bytes)
  }

  #byte(value: number): void {
    this.reserve(1)
    this.#memory[this.size++] = value
  }

  #head(type: number, length: number, lengthBytes = 4): void {
    this.reserve(1 + lengthBytes)
    this.#memory[this.size] = type
    this.size = this.#memory.writeUIntBE(length, this.size + 1, lengthBytes)
  }

  /** Empties the buffer. It frees the memory of a burst, if the contents were far smaller. */
  clear(): void {
    if (this.#memory.length > Math.max(KEPT.bytes, KEPT.factor * this.size))
      this.#memory = Buffer.alloc(0)
    this.size = 0
  }

  /** Makes room for this many more bytes. */
  reserve(count: number): void {
    if (this.size + count <= this.#memory.length) return
    const length = Math.max(Math.ceil(1.5 * (this.size + count)), LONG_BYTES)
    const larger = Buffer.from(this.#allocate(length), 0, length)
    this.#memory.copy(larger, 0, 0, this.size)
    this.#memory = larger
  }
}
