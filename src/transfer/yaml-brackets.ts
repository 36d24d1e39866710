/**
 * Accepts a `]` or `}` in the column of its key, as most YAML parsers do, and as etcd's sample
 * settings have it. The specification, and so js-yaml, wants it further right.
 */

import type { YAMLException } from 'js-yaml'
import { BYTES_MAX } from './file-keys.ts'

/** Each repair parses the text again, so their number and their total work are limited. */
const REPAIRS_MAX = 1000

/** Indents each bracket that `parse` stumbles over. No value or line number changes. */
export function withLenientBrackets<Result>(text: string, parse: (text: string) => Result): Result {
  const repairsMax = Math.min(REPAIRS_MAX, BYTES_MAX / text.length)
  for (let repaired = text, repairs = 0; ; repairs++) {
    try {
      return parse(repaired)
    } catch (error) {
      const { reason, mark } = error as Partial<YAMLException>
      const at = reason === 'deficient indentation' ? (mark?.position ?? -1) : -1
      if (!/[\]}]/.test(repaired.charAt(at)) || repairs >= repairsMax) throw error
      repaired = `${repaired.slice(0, at)} ${repaired.slice(at)}`
    }
  }
}
