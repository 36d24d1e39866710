/** The lines that `quorate revert` prints. Keys and values are escaped and cut to one line each. */

import { grouped, keysText } from '../../base/amounts.ts'
import type { Key } from '../../base/key.ts'
import type { Difference } from '../../client/revert/differences.ts'
import type { Preview } from '../../client/revert/revert.ts'
import { MASK } from '../../transfer/secret-names.ts'
import { quote } from '../formats/go-text.ts'
import { bytesOfText, textOfBytes, textOfKey } from '../raw-text.ts'

const KEY_BYTES = 200
const VALUE_BYTES = 40
/** The bytes shown before the first one that differs. */
const CONTEXT_BYTES = 12

const SIGNS = { restore: '+', change: '~', delete: '-' } as const

export interface PreviewStyle {
  /** The verb that the preview uses for a key that will be created. */
  readonly create?: 'restore' | 'add'
  readonly isMasked?: (key: Key) => boolean
}

export function previewLines(
  { counts, samples }: Preview,
  { create = 'restore', isMasked }: PreviewStyle = {},
): string[] {
  const values = (one: Difference): string => (isMasked?.(one.key) ? MASK : valuesText(one))
  const kinds = (['restore', 'change', 'delete'] as const).filter((kind) => counts[kind] > 0)
  const lines = kinds.flatMap((kind) => {
    const shown = samples.filter((one) => one.kind === kind)
    const rows = shown.map((one) => `${SIGNS[kind]} ${keyText(one.key)}  ${values(one)}`)
    return [...rows, ...moreLine(counts[kind] - shown.length)]
  })
  const totals = kinds.map(
    (kind) => `${keysText(counts[kind])} to ${kind === 'restore' ? create : kind}`,
  )
  return kinds.length === 0 ? [] : [...lines, `${totals.join(', ')}.`]
}

/** Lists the first of `count` keys below a heading. Returns no lines for none. */
export function listLines(heading: string, count: number, keys: readonly Key[]): string[] {
  if (count === 0) return []
  const rows = keys.map((key) => `  ${keyText(key)}`)
  return [`${heading}:`, ...rows, ...moreLine(count - keys.length)]
}

/** Quotes a key only if it has spaces or needs escapes. */
export function keyText(key: Key): string {
  const text = textOfKey(key.slice(0, KEY_BYTES) as Key)
  const quoted = quote(text)
  const isPlain = quoted.length === text.length + 2 && /^\S+$/.test(text)
  return `${isPlain ? text : quoted}${key.length > KEY_BYTES ? '…' : ''}`
}

/** Quotes a word so that a shell passes on exactly its bytes. */
export function shellWord(text: string): string {
  if (/^[\w/.,:@%+-]+$/.test(text)) return text
  if (/^[\p{L}\p{M}\p{N}\p{P}\p{S} ]*$/u.test(text)) return `'${text.replaceAll("'", "'\\''")}'`
  const escape = (character: string): string =>
    bytesOfText(character).toString('hex').replaceAll(/../g, '\\x$&')
  return `$'${text.replaceAll(/[^\w/.-]/gu, escape)}'`
}

function moreLine(count: number): string[] {
  return count > 0 ? [`  … and ${grouped(count)} more`] : []
}

function valuesText({ past, now }: Difference): string {
  if (past === undefined || now === undefined)
    return excerpt((past ?? now)?.value ?? Buffer.of(), 0)
  const isShort = Math.max(now.value.length, past.value.length) <= VALUE_BYTES
  const differs = now.value.findIndex((byte, at) => byte !== past.value[at])
  const start = isShort ? 0 : (differs === -1 ? now.value.length : differs) - CONTEXT_BYTES
  return `${excerpt(now.value, start)} → ${excerpt(past.value, start)}`
}

function excerpt(value: Uint8Array, from: number): string {
  const start = characterStart(value, Math.max(from, 0))
  const end = characterStart(value, start + VALUE_BYTES)
  const text = quote(textOfBytes(value.subarray(start, end)))
  return `${start > 0 ? '…' : ''}${text}${end < value.length ? '…' : ''}`
}

/** Steps back over the continuation bytes of one UTF-8 character. */
function characterStart(value: Uint8Array, at: number): number {
  let start = at
  while (start > Math.max(at - 3, 0) && ((value[start] ?? 0) & 0xc0) === 0x80) start--
  return start
}
