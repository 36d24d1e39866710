/**
 * A schema is an ordinary key, so backups and standbys carry it. Its name is a prefix followed by a
 * pattern, in which `*` stands for any part of one name, and a final `**` for any rest.
 */

import type { Key } from './key.ts'

export const SCHEMA_PREFIX = 'quorate/schemas/' as Key

const PATTERN_BYTES_MAX = 512

export interface KeyPattern {
  /** Every key that matches starts with this. */
  readonly prefix: Key
  matches(key: Key): boolean
}

export function problemWithPattern(pattern: string): string | undefined {
  if (pattern === '' || pattern.length > PATTERN_BYTES_MAX) {
    return `a pattern needs 1 to ${PATTERN_BYTES_MAX} bytes`
  }
  if (pattern.endsWith('/')) return 'a pattern cannot end in /; add ** for the keys of a folder'
  return pattern.slice(0, -1).includes('**') ? '** may only end a pattern' : undefined
}

/** Matching never backtracks, so no key can make it slow. */
export function keyPattern(pattern: string): KeyPattern {
  const isOpen = pattern.endsWith('**')
  const names = (isOpen ? pattern.slice(0, -1) : pattern).split('/').map((name) => name.split('*'))
  const prefix = (pattern.split('*', 1)[0] ?? '') as Key
  const matches = (key: Key): boolean => {
    if (!key.startsWith(prefix) || key.startsWith(SCHEMA_PREFIX)) return false
    const parts = key.split('/', names.length + 1)
    if (isOpen ? parts.length < names.length : parts.length !== names.length) return false
    return names.every((pieces, i) => hasPieces(parts[i] ?? '', pieces))
  }
  return { prefix, matches }
}

/** Whether a name consists of these pieces, with anything between them. */
function hasPieces(name: string, [first = '', ...rest]: readonly string[]): boolean {
  const last = rest.pop()
  if (last === undefined) return name === first
  let at = first.length
  for (const piece of rest) {
    const found = name.indexOf(piece, at)
    if (found === -1) return false
    at = found + piece.length
  }
  return name.startsWith(first) && name.endsWith(last) && at <= name.length - last.length
}
