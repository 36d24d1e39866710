/**
 * Standard input of a command. One buffer serves a password prompt and the reads that follow it.
 */

import { createInterface } from 'node:readline'
import { UsageError } from '../../base/usage-error.ts'
import { textOfBytes } from './raw-text.ts'

const NEWLINE = 0x0a
/** Far above any request that a server accepts; stops `quorate txn < /dev/zero`. */
const MAX_BYTES = 256 * 1024 * 1024

export class Input {
  readonly #promptOutput: NodeJS.WriteStream
  #chunks: AsyncIterator<Buffer, undefined> | undefined
  #unread: Buffer | undefined

  constructor(promptOutput: NodeJS.WriteStream = process.stdout) {
    this.#promptOutput = promptOutput
  }

  /** Returns the next line with its line break, if it has one. Returns '' at the end of input. */
  async line(): Promise<string> {
    return textOfBytes(await this.#readThrough(NEWLINE))
  }

  rest(): Promise<Buffer> {
    return this.#readThrough(undefined)
  }

  /** Returns undefined at the end of input. */
  async password(prompt: string): Promise<string | undefined> {
    const typed = process.stdin.isTTY ? readHidden() : this.#passwordLine()
    // Echo is off by now, so nothing that is typed after the prompt can show.
    this.#promptOutput.write(prompt)
    const password = await typed
    this.#promptOutput.write('\n')
    return password
  }

  async #passwordLine(): Promise<string | undefined> {
    const line = await this.line()
    return line === '' ? undefined : line.replace(/\r?\n$/, '')
  }

  async #readThrough(delimiter: number | undefined): Promise<Buffer> {
    this.#chunks ??= process.stdin[Symbol.asyncIterator]()
    const parts: Buffer[] = []
    for (let bytes = 0; bytes <= MAX_BYTES;) {
      const chunk = this.#unread ?? (await this.#chunks.next()).value
      const end = delimiter === undefined ? 0 : (chunk?.indexOf(delimiter) ?? -1) + 1
      this.#unread = end > 0 ? chunk?.subarray(end) : undefined
      if (chunk === undefined) return Buffer.concat(parts)
      if (end > 0) return Buffer.concat([...parts, chunk.subarray(0, end)])
      parts.push(chunk)
      bytes += chunk.length
    }
    throw new UsageError('standard input is larger than 256 MiB')
  }
}

/** Without an output stream, readline edits the line in raw mode and echoes nothing. */
function readHidden(): Promise<string | undefined> {
  const reader = createInterface({ input: process.stdin, terminal: true })
  return new Promise((resolve) => {
    reader.once('close', () => resolve(undefined))
    reader.once('line', (line) => {
      resolve(line)
      reader.close()
    })
    reader.once('SIGINT', () => {
      reader.close()
      process.kill(process.pid, 'SIGINT')
    })
  })
}
