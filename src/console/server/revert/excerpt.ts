/** The start of a stored value, for a list. */

import type { KeyValue } from '../../../mvcc/kv.ts'
import type { Excerpt } from '../../revert-types.ts'
import { secretMark } from '../secret-mark.ts'

const EXCERPT_BYTES = 256

/** A value that was written before the compacted revision can only be read at that revision. */
export function excerptOf({ value, modRevision }: KeyValue, compactedRevision: number): Excerpt {
  return {
    value: Buffer.from(value.subarray(0, EXCERPT_BYTES)).toString('base64'),
    ...secretMark(value, 0, EXCERPT_BYTES),
    size: value.length,
    revision: Math.max(modRevision, compactedRevision),
  }
}
