/** Java's `.properties` files. A name keeps its dots. */

import { escapeKey, escapeValue } from 'properties-file/escape'
import { Properties } from 'properties-file/parser'
import {
  bytesOf,
  FileError,
  FileKeys,
  KEYS_MAX,
  textsOf,
  tooLarge,
  type FileEntry,
} from './file-keys.ts'
import { lineFinder } from './file-text.ts'

/** A comment, an escape, or a `\u` without four hex digits, as in `C:\users`. */
const BAD_ESCAPE = /^[ \t\f]*[#!].*|\\[^u]|(\\u(?![\da-fA-F]{4}))/gm

export function readProperties(text: string): FileKeys {
  const lineAt = lineFinder(text)
  // The parser holds an object for each line.
  if (lineFinder(text)(text.length) > 2 * KEYS_MAX) throw tooLarge()
  for (const { 1: bad, index } of text.matchAll(BAD_ESCAPE)) {
    if (bad)
      throw new FileError('\\u needs four hex digits; write a backslash as \\\\', lineAt(index))
  }
  const keys = new FileKeys()
  for (const { key, value, startingLineNumber: line } of new Properties(text).getProperties()) {
    keys.add(bytesOf(key, line), bytesOf(value, line), line)
  }
  return keys
}

/** Writes ASCII only, which Java reads in the same way in every encoding. */
export function writeProperties(entries: readonly FileEntry[]): string {
  const lines = entries.map((entry) => {
    const [name, text] = textsOf(entry, '.properties')
    return `${escapeKey(name, true)}=${escapeValue(text, true)}\n`
  })
  return lines.join('')
}
