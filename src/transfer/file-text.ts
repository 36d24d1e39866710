/**
 * Decodes a file as people save it: with or without a byte order mark, and with any line ending.
 */

import { fromArray, toText, type Bytes } from './byte-text.ts'
import { FileError } from './file-keys.ts'

/** Returns the text with line feeds. Only `.properties` files are Latin-1 by convention. */
export function textOfFile(file: Uint8Array, mayBeLatin1: boolean): string {
  const text = decoded(file, mayBeLatin1).replace(/\r\n?/g, '\n')
  // A crash can leave zeros at the end of a file.
  const zero = text.indexOf('\0')
  if (zero !== -1)
    throw new FileError('this is not text: it has a zero byte', lineFinder(text)(zero))
  return text
}

/** Returns a function from an offset to its line. It is quick for offsets in ascending order. */
export function lineFinder(text: string): (offset: number) => number {
  let line = 1
  let end = text.indexOf('\n')
  return (offset) => {
    for (; end !== -1 && end < offset; line++) end = text.indexOf('\n', end + 1)
    return line
  }
}

function decoded(file: Uint8Array, mayBeLatin1: boolean): string {
  const encoding = encodingOf(file)
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(file)
  } catch {
    if (encoding !== 'utf-8') throw new FileError('this UTF-16 file is damaged or cut off')
    // Windows saves the euro sign and curly quotes where Latin-1 has control characters.
    if (mayBeLatin1) return windowsText(fromArray(file))
    const lines = fromArray(file).split('\n') as Bytes[]
    const line = lines.findIndex((one) => toText(one) === undefined) + 1
    throw new FileError('this is not UTF-8; save the file as UTF-8 or UTF-16', line)
  }
}

/** Without a byte order mark, UTF-16 shows in the zero byte of its first ASCII character. */
function encodingOf([first, second]: Uint8Array): string {
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) return 'utf-16le'
  if ((first === 0xfe && second === 0xff) || (first === 0 && second !== 0)) return 'utf-16be'
  return 'utf-8'
}

/** Some versions of Node decode windows-1252 as Latin-1, so TextDecoder cannot do this. */
function windowsText(bytes: Bytes): string {
  const high = '€\x81‚ƒ„…†‡ˆ‰Š‹Œ\x8dŽ\x8f\x90‘’“”•–—˜™š›œ\x9džŸ'
  return bytes.replace(/[\x80-\x9f]/g, (unit) => high.charAt(unit.charCodeAt(0) - 0x80))
}
