/**
 * Characters that look like a space, or like nothing, as in text from a web page. The formats treat them
 * as letters, so one in the place of a space silently changes the names and the nesting of keys.
 */

import { FileError } from './file-keys.ts'
import { lineFinder } from './file-text.ts'

const ODD = String.raw`[\u00a0\u2000-\u200b\u202f\u205f\u2060\u3000\ufeff]`

export const ODD_SPACE = new RegExp(ODD)
/** In an unquoted name: at either end, or beside a sign of the syntax. */
export const IN_NAME = new RegExp(String.raw`(?:^[ \t]*-?|:)${ODD}|${ODD}(?=#|$)`, 'm')
/** In an unquoted value. Prose may have any of these spaces, but no no-break space at either end. */
export const IN_VALUE = /^[ \t]*\u00a0|\u00a0(?=#|$)/m

/** `text` starts in line `line` of its file. */
export function refuseOddSpace(text: string, misplaced: RegExp, line: number): void {
  const found = misplaced.exec(text)
  if (found === null) return
  throw new FileError(
    `${nameOf(found)} does not count as a space; replace it, or quote or escape it if you mean it`,
    line + lineFinder(text)(found.index) - 1,
  )
}

/** Adds a likely cause to a parser's message, because the user cannot see it. */
export function withOddSpaceHint(problem: string, text: string): string {
  const found = IN_NAME.exec(text) ?? ODD_SPACE.exec(text)
  if (found === null) return problem
  const line = lineFinder(text)(found.index)
  return `${problem} (line ${line} has ${nameOf(found)}, which does not count as a space)`
}

function nameOf([match]: RegExpExecArray): string {
  const code = match.charCodeAt(match.length - 1)
  const kind = [0xa0, 0x2007, 0x202f].includes(code) ? 'a no-break space' : 'an invisible character'
  return `${kind} U+${code.toString(16).toUpperCase().padStart(4, '0')}`
}
