/** Converts a value to the editor's text and back, keeping every byte that was not edited. */

import { fromText, toText, type Bytes } from './bytes.ts'
import { merged, originsOf } from './edits.ts'
import { indentedJson, isJson, spacedLike } from './json-text.ts'

/** Returns a value's text for reading, with one-line JSON indented; undefined if it is binary. */
export function editable(value: Bytes): string | undefined {
  const text = toText(value)
  return text !== undefined && isOneLine(text) ? (indentedJson(text) ?? text) : text
}

/** Like `editable`, but every line ends with LF. */
export function toEditor(value: Bytes): string | undefined {
  return editable(value)?.replaceAll('\r\n', '\n')
}

/** Reverses `toEditor` for a text that was edited from the value `before`. */
export function fromEditor(text: string, before: Bytes): Bytes {
  if (text === toEditor(before)) return before
  const old = toText(before) ?? ''
  const wasIndented = isOneLine(old) && text.includes('\n') && isJson(old) && isJson(text)
  return fromText(wasIndented ? spacedLike(text, old) : withEndingsOf(old, text))
}

/** Returns a value with both sides' changes to `base`, unless they changed the same line. */
export function mergedValue(base: Bytes, mine: Bytes, theirs: Bytes): Bytes | undefined {
  const [old, own, other] = [base, mine, theirs].map((value) => toEditor(value)?.split('\n'))
  const lines = old && own && other && merged(old, own, other)
  return lines && fromEditor(lines.join('\n'), theirs)
}

function isOneLine(text: string): boolean {
  return !text.trim().includes('\n')
}

/** Gives each line the ending that it has in `old`, and a new line the ending of the one above. */
function withEndingsOf(old: string, text: string): string {
  if (!old.includes('\r\n')) return text
  const endings = old.match(/\r?\n/g) ?? []
  const lines = text.split('\n')
  let [ending] = endings
  return originsOf(old.split(/\r?\n/), lines)
    .map((origin, i) => {
      ending = endings[origin] ?? ending
      return `${lines[i]}${i < lines.length - 1 ? ending : ''}`
    })
    .join('')
}
