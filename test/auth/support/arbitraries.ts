/** Uses few keys and names, so that generated values often collide. */

import fc from 'fast-check'
import { keyRange, rangeEnd, rangeStart, type KeyRange } from '../../../src/base/key-range.ts'
import type { Key } from '../../../src/base/key.ts'

export const anyKey = fc
  .array(fc.constantFrom('\0', 'a', 'b', 'c', '\xff'), { minLength: 1, maxLength: 2 })
  .map((characters) => characters.join('') as Key)

const anyEnd = fc.oneof(fc.constant('' as Key), fc.constant('\0' as Key), anyKey, anyKey)

/** A key and range end as in etcd; the end may be before the start. */
export const anyPair = fc.record({ key: anyKey, rangeEnd: anyEnd })

export const anyRange = anyPair.map(({ key, rangeEnd: end }) => keyRange(key, end))

export function isEmptyRange(range: KeyRange): boolean {
  const end = rangeEnd(range)
  return end !== undefined && end <= rangeStart(range)
}
