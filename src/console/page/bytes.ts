/**
 * Keys and values are bytes, though usually text. The page holds them as strings with one character
 * per byte, so that they survive the round trip from the server to the user and back.
 */

declare const bytesBrand: unique symbol

export type Bytes = string & { readonly [bytesBrand]: true }

export const NO_BYTES = '' as Bytes

/** Characters that are invisible, or that change how the surrounding text is displayed. */
const INVISIBLE = /[\p{Cc}\p{Cf}\p{Co}\p{Cn}\u2028\u2029]/u
/** A blank at the start or the end of a key, or of one of its folders. */
const OUTER_BLANK = /(?<=^|\/)\s|\s(?=\/|$)/gu
const ESCAPED = /\\x([0-9a-f]{2})/gi

export function fromBase64(text: string | undefined): Bytes {
  return atob(text ?? '') as Bytes
}

export function toBase64(bytes: Bytes): string {
  return btoa(bytes)
}

export function fromText(text: string): Bytes {
  const chunks: string[] = []
  const bytes = new TextEncoder().encode(text)
  for (let at = 0; at < bytes.length; at += 8192) {
    chunks.push(String.fromCharCode(...bytes.subarray(at, at + 8192)))
  }
  return chunks.join('') as Bytes
}

/** Returns undefined if the bytes are not valid UTF-8. */
export function toText(bytes: Bytes): string | undefined {
  // ASCII needs no decoding.
  if (/^[\0-\x7f]*$/.test(bytes)) return bytes
  try {
    const units = new Uint8Array(bytes.length)
    for (let at = 0; at < bytes.length; at++) units[at] = bytes.charCodeAt(at)
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(units)
  } catch {
    return undefined
  }
}

/** Like `escaped`, and also reveals a blank at either end of a name. `fromShown` reverses it. */
export function shown(key: Bytes): string {
  return escaped(key).replace(OUTER_BLANK, (blank) =>
    Array.from(fromText(blank), hexEscape).join(''),
  )
}

export function hasOuterBlank(key: Bytes): boolean {
  return escaped(key).search(OUTER_BLANK) !== -1
}

/** Formats bytes on one line, with `\x00` escapes unless they are printable. */
export function escaped(bytes: Bytes): string {
  const text = toText(bytes)
  if (text !== undefined && !INVISIBLE.test(text) && !text.includes('\\x')) return text
  return bytes.replace(/[^ -[\]-~]/g, hexEscape)
}

function hexEscape(unit: string): string {
  return `\\x${unit.charCodeAt(0).toString(16).padStart(2, '0')}`
}

export function fromShown(text: string): Bytes {
  const parts = text.split(ESCAPED)
  return parts
    .map((part, i) => (i % 2 === 0 ? fromText(part) : String.fromCharCode(parseInt(part, 16))))
    .join('') as Bytes
}

/** Formats offsets, bytes and characters, sixteen bytes per line. */
export function hexDump(bytes: Bytes): string {
  const lines: string[] = []
  for (let at = 0; at < bytes.length; at += 16) {
    const line = bytes.slice(at, at + 16)
    const hex = Array.from(line, (unit) => unit.charCodeAt(0).toString(16).padStart(2, '0'))
    const offset = at.toString(16).padStart(8, '0')
    lines.push(`${offset}  ${hex.join(' ').padEnd(47)}  ${line.replace(/[^ -~]/g, '·')}`)
  }
  return lines.join('\n')
}

/** Returns the API's `range_end` for a prefix: the first key after all that start with it. */
export function endOfPrefix(prefix: Bytes): Bytes {
  const kept = prefix.replace(/\xff+$/, '')
  if (kept === '') return '\0' as Bytes
  const last = kept.charCodeAt(kept.length - 1)
  return (kept.slice(0, -1) + String.fromCharCode(last + 1)) as Bytes
}
