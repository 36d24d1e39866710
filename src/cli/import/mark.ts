/**
 * How far an import has come, kept in the target under a key of its own: it is written together with
 * what it tells of, so an import goes on exactly where it was, on any machine.
 */

import { createHash } from 'node:crypto'
import { keyFromText, type Key } from '../../base/key.ts'
import { MARKS, type Pulse } from '../../discovery/datacenters.ts'
import type { Section } from './sections.ts'

export interface Position {
  /** The source's revision that is copied. */
  readonly revision: number
  /** The last key that was copied, while the first copy is being made. */
  readonly copied?: { readonly section: number; readonly key: Key }
}

export interface Mark extends Pulse {
  /** The process that may write. Another one that starts takes the mark over. */
  readonly owner: string
  /** The source's cluster id. Marks of earlier versions have none. */
  readonly source?: string
  readonly sections: readonly Section[]
  readonly position: Position
  /** The clients have moved: nothing is copied any more. */
  readonly isOver: boolean
}

export function isMarkKey(key: Key): boolean {
  return key.startsWith(MARKS)
}

/** One for each choice of keys: an import finds its mark by what it copies. */
export function markKey(sections: readonly Section[]): Key {
  const pairs = sections.map(({ from, to }) => [from, to])
  const hash = createHash('sha256').update(JSON.stringify(pairs)).digest('hex')
  return keyFromText(MARKS + hash.slice(0, 8))
}

export function encodeMark(mark: Mark): Uint8Array {
  return Buffer.from(JSON.stringify(mark))
}

/** Undefined when somebody else has written there. */
export function decodeMark(value: Uint8Array): Mark | undefined {
  try {
    const mark = JSON.parse(Buffer.from(value).toString()) as Mark
    return Number.isSafeInteger(mark.position.revision) ? mark : undefined
  } catch {
    return undefined
  }
}
