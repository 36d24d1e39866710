/** Framing for DNS over TCP: each message follows its two-byte length. */

const LENGTH_BYTES = 2

export class DnsFrames {
  readonly #onMessage: (message: Buffer) => void
  #rest: Buffer = Buffer.alloc(0)

  constructor(onMessage: (message: Buffer) => void) {
    this.#onMessage = onMessage
  }

  push(chunk: Buffer): void {
    let rest = this.#rest.length === 0 ? chunk : Buffer.concat([this.#rest, chunk])
    while (rest.length >= LENGTH_BYTES) {
      const end = LENGTH_BYTES + rest.readUInt16BE(0)
      if (rest.length < end) break
      this.#onMessage(rest.subarray(LENGTH_BYTES, end))
      rest = rest.subarray(end)
    }
    this.#rest = rest
  }
}

/** Frames the messages into one buffer. */
export function framed(messages: readonly Buffer[]): Buffer {
  const length = messages.reduce((sum, message) => sum + LENGTH_BYTES + message.length, 0)
  const bytes = Buffer.allocUnsafe(length)
  let at = 0
  for (const message of messages) {
    at = bytes.writeUInt16BE(message.length, at)
    bytes.set(message, at)
    at += message.length
  }
  return bytes
}
