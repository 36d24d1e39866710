/** Extracts gRPC messages from a stream's DATA, regardless of chunk boundaries. */

import { messagePrefixBytes } from './request.ts'

export class MessageReader {
  readonly #onMessage: (bytes: Buffer, start: number, end: number) => void
  /**
   * The chunks of an incomplete message. They are joined once, because etcd sends up to 1,000
   * revisions in one.
   */
  #chunks: Buffer[] = []
  /** The bytes that complete the message, or its prefix. */
  #missingBytes = 0

  /** The bytes are valid during the call only. */
  constructor(onMessage: (bytes: Buffer, start: number, end: number) => void) {
    this.#onMessage = onMessage
  }

  push(bytes: Buffer, start: number, end: number): void {
    if (this.#chunks.length === 0) {
      this.#keep(bytes, this.#read(bytes, start, end), end)
      return
    }
    this.#chunks.push(Buffer.from(bytes.subarray(start, end)))
    this.#missingBytes -= end - start
    if (this.#missingBytes > 0) return
    const joined = Buffer.concat(this.#chunks)
    this.#keep(joined, this.#read(joined, 0, joined.length), joined.length)
  }

  /** Emits complete messages, and returns the offset of the remainder. */
  #read(bytes: Buffer, start: number, end: number): number {
    let at = start
    while (end - at >= messagePrefixBytes) {
      const messageEnd = at + messagePrefixBytes + bytes.readUInt32BE(at + 1)
      if (messageEnd > end) break
      this.#onMessage(bytes, at + messagePrefixBytes, messageEnd)
      at = messageEnd
    }
    return at
  }

  #keep(bytes: Buffer, start: number, end: number): void {
    this.#chunks = start === end ? [] : [Buffer.from(bytes.subarray(start, end))]
    const length = end - start < messagePrefixBytes ? 0 : bytes.readUInt32BE(start + 1)
    this.#missingBytes = messagePrefixBytes + length - (end - start)
  }
}
