/**
 * A folder's quota is an ordinary key, so backups and standbys carry it. Its name ends with the
 * prefix that it limits, and its value is JSON: `{"keys":1000,"bytes":5000000}`.
 */

import { keyToBytes, type Key } from './key.ts'

export const QUOTA_PREFIX = 'quorate/quotas/' as Key
export const QUOTA_NAME_BYTES_MAX = 512
const VALUE_BYTES_MAX = 1024
/** An estimate of a record's bytes beside its key and value. */
const RECORD_OVERHEAD_BYTES = 32
const BAD_VALUE = 'a quota must be a JSON object with whole numbers for "keys", "bytes" or both'

export interface QuotaLimits {
  readonly keys?: number
  readonly bytes?: number
}

export type ParsedQuota =
  | { readonly ok: true; readonly limits: QuotaLimits }
  | { readonly ok: false; readonly problem: string }

export function parseQuota(prefix: Key, value: Uint8Array): ParsedQuota {
  if (prefix === '' || prefix.length > QUOTA_NAME_BYTES_MAX) {
    return { ok: false, problem: `a quota needs a prefix of 1 to ${QUOTA_NAME_BYTES_MAX} bytes` }
  }
  const fields = value.length > VALUE_BYTES_MAX ? [] : fieldsOf(value)
  if (fields.length === 0 || !fields.every(isLimit)) return { ok: false, problem: BAD_VALUE }
  return { ok: true, limits: Object.fromEntries(fields) }
}

/** Returns 1 at the limit, and 0 if either number is negative, which stands for none. */
export function usedShare(used: number, limit: number): number {
  if (used < 0 || limit < 0) return 0
  return limit === 0 ? 1 : used / limit
}

/** Estimates the bytes that a put adds to a folder, or a deletion if there is no value. */
export function recordBytesOf(key: Key, value?: Uint8Array): number {
  return RECORD_OVERHEAD_BYTES + key.length + (value?.length ?? 0)
}

/** Whether a copy of one prefix to another cluster includes the quotas. */
export function copiesQuotas({ from, to }: { readonly from: Key; readonly to: Key }): boolean {
  return from === to && QUOTA_PREFIX.startsWith(to)
}

/** Formats a quota's prefix for a message. */
export function quotedPrefix(prefix: Key): string {
  return JSON.stringify(Buffer.from(keyToBytes(prefix)).toString())
}

function fieldsOf(value: Uint8Array): [string, unknown][] {
  try {
    return Object.entries(JSON.parse(Buffer.from(value).toString()) as object)
  } catch {
    return []
  }
}

function isLimit([name, limit]: [string, unknown]): boolean {
  return (name === 'keys' || name === 'bytes') && Number.isSafeInteger(limit) && Number(limit) >= 0
}
