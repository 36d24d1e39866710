/**
 * A schema is an ordinary key, so backups and standbys carry it. Its name is a prefix followed by a
 * pattern, in which `*` stands for any part of one name, and a final `**` for any rest. A pattern
 * that ends in `/` names whole folders, and matches no key.
 */

import type { Key } from './key.ts'
import { isMarkKey } from './mark-keys.ts'
import { QUOTA_PREFIX } from './quota-keys.ts'
import { TextFinder } from './text-finder.ts'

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
  return pattern.slice(0, -1).includes('**') ? '** may only end a pattern' : undefined
}

/** Matching never backtracks, so no key can make it slow. */
export function keyPattern(pattern: string): KeyPattern {
  const isOpen = pattern.endsWith('**')
  const isFolder = isFolderPattern(pattern)
  const names = (isOpen ? pattern.slice(0, -1) : pattern).split('/').map(nameMatcher)
  const prefix = (pattern.split('*', 1)[0] ?? '') as Key
  const matches = (key: Key): boolean => {
    if (isFolder || !key.startsWith(prefix) || isReserved(key)) return false
    const parts = key.split('/', names.length + 1)
    if (isOpen ? parts.length < names.length : parts.length !== names.length) return false
    return names.every((fits, i) => fits(parts[i] ?? ''))
  }
  return { prefix, matches }
}

export function isFolderPattern(pattern: string): boolean {
  return pattern.endsWith('/')
}

/** Returns the folder that holds `key` and matches a folder pattern, if there is one. */
export function matchingFolder(pattern: string, key: Key): Key | undefined {
  const depth = pattern.split('/').length - 1
  const names = key.split('/', depth + 1)
  if (names.length <= depth || isReserved(key)) return undefined
  const folder = `${names.slice(0, depth).join('/')}/` as Key
  return overlapsFolder(pattern, folder) ? folder : undefined
}

/** Whether a folder pattern can match this folder, or one above or below it. */
export function overlapsFolder(pattern: string, folder: Key): boolean {
  const wanted = pattern.split('/').slice(0, -1)
  const names = folder.split('/', wanted.length + 1).slice(0, -1)
  return isFolderPattern(pattern) && names.every((name, i) => nameMatcher(wanted[i] ?? '')(name))
}

/** No schema applies to schemas, quotas or marks, so a wide pattern cannot block them. */
function isReserved(key: Key): boolean {
  return isMarkKey(key) || key.startsWith(SCHEMA_PREFIX) || key.startsWith(QUOTA_PREFIX)
}

/** Returns a test for one name, in which each `*` of the pattern may stand for anything. */
function nameMatcher(pattern: string): (name: string) => boolean {
  const [first = '', ...rest] = pattern.split('*')
  const last = rest.pop()
  if (last === undefined) return (name) => name === first
  const pieces = rest.map((piece) => new TextFinder(piece))
  return (name) => {
    let at = first.length
    for (const piece of pieces) {
      const found = piece.indexIn(name, at)
      if (found === -1) return false
      at = found + piece.length
    }
    return name.startsWith(first) && name.endsWith(last) && at <= name.length - last.length
  }
}
