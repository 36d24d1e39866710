/** Says where and why a document does not parse, without quoting it: it may hold a secret. */

import { parse, printParseErrorCode, type ParseError } from 'jsonc-parser'
import { reasonOf } from '../../base/reason.ts'

export function jsonProblem(document: string): string {
  const text = document.replace(/^\ufeff/, '')
  const errors: ParseError[] = []
  parse(text, errors, { disallowComments: true })
  const [first] = errors
  if (first === undefined) return 'it is not JSON'
  const before = text.slice(0, first.offset)
  const code = printParseErrorCode(first.error)
  let cause = code.replace(/\B[A-Z]/g, ' $&').toLowerCase()
  if (code === 'InvalidCommentToken') cause = 'JSON has no comments'
  else if (before.trimEnd().endsWith(',') && /[\]}]/.test(text.charAt(first.offset))) {
    cause = 'JSON allows no comma before a closing bracket'
  }
  return `line ${before.split('\n').length}: ${cause}`
}

export function yamlProblem(error: unknown): string {
  const { reason, mark } = error as { reason?: string; mark?: { line: number } }
  if (reason === undefined) return reasonOf(error)
  // The parser names an unknown tag or alias, which may be a password that starts with ! or *.
  const cause = reason.replace(/\s*["!'].*/s, '')
  return mark ? `line ${mark.line + 1}: ${cause}` : cause
}
