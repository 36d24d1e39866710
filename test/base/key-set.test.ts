import fc from 'fast-check'
import { expect, test } from 'vitest'

import { keyRange, rangeContains, rangeEnd, rangeStart } from '../../src/base/key-range.ts'
import type { Key } from '../../src/base/key.ts'
import { KeySet } from '../../src/base/key-set.ts'
import { anyRange, isEmptyRange } from '../auth/support/arbitraries.ts'

const GREATEST = '\xff\xff\xff\xff' as Key

test('a range is in the set when every key of it is in one of the intervals', () => {
  fc.assert(
    fc.property(fc.array(anyRange, { maxLength: 5 }), anyRange, (granted, asked) => {
      fc.pre(!isEmptyRange(asked))
      // The end of one interval is the first key that another must cover.
      const ends = granted.map((range) => rangeEnd(range) ?? GREATEST)
      const keys = [rangeStart(asked) || ('\0' as Key), GREATEST, ...ends]
      const isCovered = keys
        .filter((key) => rangeContains(asked, key))
        .every((key) => granted.some((range) => rangeContains(range, key)))
      expect(new KeySet(granted).holds(asked)).toBe(isCovered)
    }),
    { numRuns: 2000 },
  )
})

test('the parts of a range that are in the set contain exactly the keys that both contain', () => {
  fc.assert(
    fc.property(fc.array(anyRange, { maxLength: 5 }), anyRange, (granted, asked) => {
      const parts = new KeySet(granted).within(asked)
      const bounds = [asked, ...granted].flatMap((range) => [rangeStart(range), rangeEnd(range)])
      for (const key of bounds.map((bound) => (bound ?? GREATEST) || ('\0' as Key))) {
        const isInBoth = rangeContains(asked, key) && granted.some((one) => rangeContains(one, key))
        const inParts = parts.filter(({ start, end }) => start <= key && (!end || key < end))
        expect(inParts).toHaveLength(isInBoth ? 1 : 0)
      }
    }),
  )
})

test('adjacent intervals merge, but a gap of one key separates them', () => {
  const range = (start: string, end: string) => keyRange(start as Key, end as Key)
  const set = new KeySet([range('c', 'e'), range('a', 'c'), range('e\0', '\0')])
  expect(set.holds(range('a', 'e'))).toBe(true)
  expect(set.holds(range('a', 'e\0'))).toBe(false)
  expect(set.holds(range('e', ''))).toBe(false)
  expect(set.holds(range('f', '\0'))).toBe(true)
})

test('an empty range is in the set only if both its bounds are', () => {
  const range = (start: string, end: string) => keyRange(start as Key, end as Key)
  const set = new KeySet([range('k1', 'k5')])
  expect(set.holds(range('k9', 'k1'))).toBe(false)
  expect(set.holds(range('k4', 'k2'))).toBe(true)
  expect(new KeySet([range('\0', '\0')]).holds(range('k9', 'k1'))).toBe(true)
})
