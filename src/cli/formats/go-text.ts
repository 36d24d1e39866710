/** Go's notations for strings and durations, which etcdctl prints and reads. */

import { UsageError } from '../../base/usage-error.ts'
import { hasControls } from '../../base/visible-text.ts'
import { textOfByte } from '../process/raw-text.ts'

const CONTROLS = '\x07\b\f\n\r\t\v\\"'
const LETTERS = 'abfnrtv\\"'
const NEEDS_ESCAPE = /[\\"]|[^\p{L}\p{M}\p{N}\p{P}\p{S} ]/gu
const ESCAPE = /\\(?:x(\p{AHex}{2})|([0-3][0-7]{2})|u(\p{AHex}{4})|U(\p{AHex}{8})|(.))/gsu
const WORD = /"(?:\\.|[^"\\])*"|'[^']*'|[^\t\n\f\r "'][^\t\n\f\r ]*/gs

/** Formats raw text like Go's `%q`. */
export function quote(text: string): string {
  const escaped = text.replaceAll(NEEDS_ESCAPE, (character) => {
    const letter = LETTERS[CONTROLS.indexOf(character)]
    if (letter !== undefined) return `\\${letter}`
    const code = character.codePointAt(0) ?? 0
    if (code < 0x80 || /\p{Cs}/u.test(character)) return `\\x${hex(code & 0xff, 2)}`
    return code > 0xffff ? `\\U${hex(code, 8)}` : `\\u${hex(code, 4)}`
  })
  return `"${escaped}"`
}

/** Formats a name that has a line to itself: as it is, unless it has control characters. */
export function nameLine(text: string): string {
  return hasControls(text) ? quote(text) : text
}

/** Removes the quotes from a literal. Only double quotes allow escapes. */
export function unquote(literal: string): string {
  const body = literal.slice(1, -1)
  if (!literal.startsWith('"')) return body
  return body.replaceAll(ESCAPE, (escape, ...groups: (string | undefined)[]) => {
    const [byte, octal, short, long, letter] = groups
    if (byte !== undefined) return textOfByte(parseInt(byte, 16))
    if (octal !== undefined) return textOfByte(parseInt(octal, 8))
    const code = parseInt(short ?? long ?? '', 16)
    if (code < 0xd800 || (code > 0xdfff && code <= 0x10ffff)) return String.fromCodePoint(code)
    const control = letter === undefined ? undefined : CONTROLS[LETTERS.indexOf(letter)]
    if (control === undefined) throw new UsageError(`invalid escape ${escape} in ${literal}`)
    return control
  })
}

/** Splits a line of `txn` or `watch -i` at spaces, except inside quotes. */
export function splitWords(line: string): string[] {
  return [...line.matchAll(WORD)].map(([word]) => (/^["']/.test(word) ? unquote(word) : word))
}

/** `812.5µs`, `21.297545ms`, `1m2.5s`. */
export function durationText(ms: number): string {
  if (ms < 1) return `${Number((ms * 1000).toFixed(3))}µs`
  if (ms < 1000) return `${Number(ms.toFixed(6))}ms`
  const minutes = ms < 60_000 ? '' : `${Math.floor(ms / 60_000)}m`
  return `${minutes}${Number(((ms % 60_000) / 1000).toFixed(9))}s`
}

/** Formats like Go's `%016x`: the sign counts towards the width. */
export function leaseText(id: bigint): string {
  return id < 0n ? `-${hex(-id, 15)}` : hex(id, 16)
}

function hex(value: number | bigint, width: number): string {
  return value.toString(16).padStart(width, '0')
}
