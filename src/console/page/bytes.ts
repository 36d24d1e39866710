/**
 * Keys and values are bytes, and most of them text. Inside the page they are strings with one
 * character for each byte, so that none is lost on the way between the server, a person and back.
 */

declare const bytesBrand: unique symbol

export type Bytes = string & { readonly [bytesBrand]: true }

export const NO_BYTES = '' as Bytes

/** What would not be seen, or would change how the rest is shown. */
const UNSEEN = /[\p{Cc}\p{Cf}\p{Co}\p{Cn}\u2028\u2029]/u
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

/** Undefined when it is no UTF-8. */
export function toText(bytes: Bytes): string | undefined {
  // ASCII is the same in both.
  if (/^[\0-\x7f]*$/.test(bytes)) return bytes
  try {
    const units = Uint8Array.from(bytes, (unit) => unit.charCodeAt(0))
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(units)
  } catch {
    return undefined
  }
}

/** A name in one line: as text, or with `\x00` for what is none. `fromShown` reads it back. */
export function shown(bytes: Bytes): string {
  const text = toText(bytes)
  if (text !== undefined && !UNSEEN.test(text) && !text.includes('\\x')) return text
  return bytes.replace(
    /[^ -[\]-~]/g,
    (unit) => `\\x${unit.charCodeAt(0).toString(16).padStart(2, '0')}`,
  )
}

export function fromShown(text: string): Bytes {
  const parts = text.split(ESCAPED)
  return parts
    .map((part, i) => (i % 2 === 0 ? fromText(part) : String.fromCharCode(parseInt(part, 16))))
    .join('') as Bytes
}

/** Offsets, bytes and characters, sixteen to a line. */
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

/** The first key behind all that begin with `prefix`, as the API wants it. */
export function endOfPrefix(prefix: Bytes): Bytes {
  const kept = prefix.replace(/\xff+$/, '')
  if (kept === '') return '\0' as Bytes
  const last = kept.charCodeAt(kept.length - 1)
  return (kept.slice(0, -1) + String.fromCharCode(last + 1)) as Bytes
}
