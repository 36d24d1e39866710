/** Text that may hold any bytes, as keys and values on a command line do. See key-text.ts. */

import { isUtf8 } from 'node:buffer'
import { readFileSync } from 'node:fs'
import { keyFromBytes, type Key } from '../../base/key.ts'
import { bytesOfText, decodeKey } from '../../client/library/key-text.ts'

export { bytesOfText, decodeKey as textOfKey }

export function textOfBytes(bytes: Uint8Array): string {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  return isUtf8(buffer) ? buffer.toString() : decodeKey(keyFromBytes(buffer))
}

export function textOfByte(byte: number): string {
  return textOfBytes(Uint8Array.of(byte))
}

export function keyOfText(text: string): Key {
  return keyFromBytes(bytesOfText(text))
}

/** Restores the bytes of the process's arguments that Node replaced with U+FFFD. Linux only. */
export function withRawBytes(words: readonly string[]): readonly string[] {
  if (process.platform !== 'linux' || !words.some((word) => word.includes('\ufffd'))) return words
  const raw = textOfBytes(readFileSync('/proc/self/cmdline')).split('\0').slice(0, -1)
  return words.map((word, index) => {
    const original = raw.at(index - words.length)
    return original !== undefined && bytesOfText(original).toString() === word ? original : word
  })
}
