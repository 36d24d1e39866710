/** Recognizes JSON and YAML values, and checks that an edit does not break them. */

import { toText, type Bytes } from '../bytes.ts'
import { problemWithJson } from '../json-text.ts'
import type * as YamlText from './yaml-text.ts'

export type Yaml = typeof YamlText
export type Syntax = 'json' | 'yaml'

export interface SyntaxProblem {
  readonly syntax: Syntax
  /** The parser's message, with the line and column. */
  readonly problem: string
}

/** The characters that `syntaxOf` looks at. */
export const START_LENGTH = 4096
/** A YAML mapping or list starts with one of these, after any comments and `---`. */
const YAML_START = /^(?:[ \t]*(?:#.*|---)?\r?\n)*[ \t]*(?:- |[\w"'./-]+:(?:\s|$))/

/** Guesses from the start of the text, so it also works while the text is incomplete. */
export function syntaxOf(text: string): Syntax | undefined {
  const start = text.slice(0, START_LENGTH)
  if (/^\s*[[{]/.test(start)) return 'json'
  return YAML_START.test(start) ? 'yaml' : undefined
}

/**
 * Returns the parse error if the old value was valid JSON or YAML and the new text is not. YAML is
 * checked only if its library is given.
 */
export function syntaxProblem(
  text: string,
  before: Bytes,
  yaml?: Yaml | null,
): SyntaxProblem | undefined {
  const old = toText(before) ?? ''
  const syntax = syntaxOf(old)
  // A single line such as "note: a b" is more often prose than YAML.
  if (syntax === undefined || (syntax === 'yaml' && !old.trim().includes('\n'))) return undefined
  const check = syntax === 'json' ? problemWithJson : yaml?.problemWithYaml
  const problem = check?.(text)
  return problem === undefined || check?.(old) !== undefined ? undefined : { syntax, problem }
}
