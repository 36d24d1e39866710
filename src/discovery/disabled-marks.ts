/**
 * The mark that takes an instance out of rotation. It is a key beside the instance's entry:
 *
 *     /skydns/local/skydns/web/one.disabled      {"by":"ops","reason":"debugging","since":"…"}
 *
 * It has no lease, so it outlasts the instance. Because it is in the service's folder, the
 * permissions, watches and imports of that folder cover it. It has no host or text, so CoreDNS and
 * earlier releases skip it.
 */

import type { Key } from '../base/key.ts'
import { readFields } from './service-entry.ts'

const SUFFIX = '.disabled'
export const REASON_LENGTH_MAX = 500

/** Each field is empty if the mark lacks it. */
export interface DisabledMark {
  readonly by: string
  readonly reason: string
  /** As `2026-01-31T12:00:00.000Z`. */
  readonly since: string
}

export function markKeyOf(instanceKey: Key): Key {
  return (instanceKey + SUFFIX) as Key
}

/** The inverse of `markKeyOf`. */
export function markedKey(markKey: Key): Key {
  return markKey.slice(0, -SUFFIX.length) as Key
}

/** Returns undefined if the record is not a mark. An entry stays an entry, whatever its key. */
export function readMark(record: { key: Key; value: Uint8Array }): DisabledMark | undefined {
  if (!record.key.endsWith(SUFFIX)) return undefined
  const fields = readFields(record.value)
  if (fields.has('host') || fields.has('text')) return undefined
  const field = (name: string): string => {
    const text = fields.get(name)
    return typeof text === 'string' ? text.slice(0, REASON_LENGTH_MAX) : ''
  }
  return { by: field('by'), reason: field('reason'), since: field('since') }
}
