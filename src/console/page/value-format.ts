/** Converts a value to the editor's text and back, keeping every byte that was not edited. */

import { fromText, toText, type Bytes } from './bytes.ts'
import { merged, originsOf } from './edits.ts'
import { indentedJson, isJson, isJsonLike, repeatedFields, spacedLike } from './json-text.ts'

/** The name in a line of a .env or .properties file. */
const ASSIGNED_NAME = /^[ \t]*(?:export +)?([\w.-]+)[ \t]*=/gm

/** Returns a value's text for reading, with one-line JSON indented; undefined if it is binary. */
export function editable(value: Bytes): string | undefined {
  const text = toText(value)
  return text !== undefined && isOneLine(text) ? (indentedJson(text) ?? text) : text
}

/** Like `editable`, for one side of a diff. It indents only if that keeps the diff true. */
export function comparable(value: Bytes, other: Bytes): string | undefined {
  const [own, theirs] = [editable(value), editable(other)]
  const isIndented = (text: string | undefined, bytes: Bytes): boolean =>
    bytes === '' || (text !== undefined && isOneLine(toText(bytes) ?? '') && isJson(text))
  const isFair = isIndented(own, value) && isIndented(theirs, other) && own !== theirs
  return isFair ? own : toText(value)
}

/** Like `editable`, but every line ends with LF. */
export function toEditor(value: Bytes): string | undefined {
  return editable(value)?.replaceAll('\r\n', '\n')
}

/** Reverses `toEditor` for a text that was edited from the value `before`. */
export function fromEditor(text: string, before: Bytes): Bytes {
  if (text === toEditor(before)) return before
  const old = toText(before) ?? ''
  const wasIndented = isOneLine(old) && text.includes('\n') && isJson(old) && isJsonLike(text)
  return fromText(wasIndented ? spacedLike(text, old) : withEndingsOf(old, text))
}

/** Returns a value with both sides' changes to `base`, unless they share a line or a name. */
export function mergedValue(base: Bytes, mine: Bytes, theirs: Bytes): Bytes | undefined {
  const [old, own, other] = [base, mine, theirs].map((value) => toEditor(value)?.split('\n'))
  const lines = old && own && other && merged(old, own, other)
  if (lines === undefined) return undefined
  const both = fromEditor(lines.join('\n'), theirs)
  return repeatedNames(both) > Math.max(repeatedNames(mine), repeatedNames(theirs))
    ? undefined
    : both
}

/** Counts the names that are set twice. YAML needs no count, because its parser rejects them. */
function repeatedNames(text: string): number {
  if (isJsonLike(text)) return repeatedFields(text)
  const names = Array.from(text.matchAll(ASSIGNED_NAME), ([, name]) => name)
  return names.length - new Set(names).size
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
