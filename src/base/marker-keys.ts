/**
 * A marker tells the followers of a folder that a write of several transactions is under way. Its
 * key extends a written key, so every permission and watch of that key's folder covers it:
 *
 *     /config/shop/db/host.quorate-writing-694d7c1f2a
 *
 * The suffix is the ID of its lease. Its value is empty until the write is complete. A marker is
 * not data, so schemas, quotas, reverts and the lists of changes leave it out.
 */

import type { Key } from './key.ts'

const INFIX = '.quorate-writing-'
const MARKER = /\.quorate-writing-[\da-f]{1,16}$/

export const MARKER_DONE = 'done'

export function markerKeyOf(key: Key, lease: bigint): Key {
  return `${key}${INFIX}${lease.toString(16)}` as Key
}

export function isMarkerKey(key: string): boolean {
  return MARKER.test(key)
}
