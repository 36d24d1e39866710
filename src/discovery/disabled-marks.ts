/**
 * The value of a mark (see base/mark-keys.ts): `{"by":"ops","reason":"debugging","since":"…"}`. It
 * has no host or text, so CoreDNS skips it. A mark has a lease only if it ends at a set time.
 */

import { readFields } from './service-entry.ts'

export const REASON_LENGTH_MAX = 500

/** Each text is empty if the mark lacks it. */
export interface DisabledMark {
  readonly by: string
  readonly reason: string
  /** As `2026-01-31T12:00:00.000Z`. */
  readonly since: string
  /** When its lease ends. Absent if it lasts until the instance is enabled. */
  readonly until?: string
}

export function readMark(value: Uint8Array): DisabledMark {
  const fields = readFields(value)
  const field = (name: string): string => {
    const text = fields.get(name)
    return typeof text === 'string' ? text.slice(0, REASON_LENGTH_MAX) : ''
  }
  const until = field('until')
  return {
    by: field('by'),
    reason: field('reason'),
    since: field('since'),
    ...(until && { until }),
  }
}
