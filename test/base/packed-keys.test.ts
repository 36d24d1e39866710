import fc from 'fast-check'
import { describe, expect, test } from 'vitest'

import type { Key } from '../../src/base/key.ts'
import { PackedKeys } from '../../src/base/packed-keys.ts'
import { TEST_FACTOR } from '../support/test-factor.ts'

/** Keys may contain any byte, and neighbors share prefixes of any length. */
const anyKey = fc
  .tuple(
    fc.constantFrom('', 'a', 'registry/pods/', '\xff\xff'),
    fc.string({ unit: fc.nat(255).map((byte) => String.fromCharCode(byte)), maxLength: 5 }),
  )
  .map((parts) => parts.join('') as Key)

const ascendingKeys = fc
  .uniqueArray(anyKey, { maxLength: 64, size: 'max' })
  .map((keys) => keys.sort((a, b) => (a < b ? -1 : 1)))

function expectSame(packed: PackedKeys, keys: readonly Key[], asked: readonly Key[]): void {
  expect(packed.length).toBe(keys.length)
  expect(packed.all()).toEqual(keys)
  expect(keys.map((_, i) => packed.at(i))).toEqual(keys)
  for (const key of asked) {
    const position = keys.filter((other) => other < key).length
    expect(packed.lowerBound(key)).toBe(position)
    expect(packed.isAt(position, key)).toBe(keys.includes(key))
  }
}

describe('PackedKeys', () => {
  test('store and find the same keys as an array', () => {
    fc.assert(
      fc.property(ascendingKeys, fc.array(anyKey, { maxLength: 20 }), (keys, others) => {
        expectSame(PackedKeys.of(keys), keys, [...keys, ...others])
      }),
      { numRuns: 100 * TEST_FACTOR },
    )
  })

  test('insert another key', () => {
    fc.assert(
      fc.property(ascendingKeys, anyKey, (keys, key) => {
        fc.pre(!keys.includes(key))
        const position = keys.filter((other) => other < key).length
        expectSame(PackedKeys.of(keys).with(position, key), keys.toSpliced(position, 0, key), [key])
      }),
      { numRuns: 100 * TEST_FACTOR },
    )
  })

  test.each([65_532, 65_533, 65_534, 65_535, 65_536, 3_000_000])(
    'hold suffixes of %d bytes',
    (bytes) => {
      const keys = ['a', `b${'x'.repeat(bytes - 2)}`] as Key[]
      const packed = PackedKeys.of(keys)
      expectSame(packed, keys, [...keys, 'b' as Key, 'c' as Key])
      expectSame(new PackedKeys(packed.length, packed.prefix, packed.text), keys, keys)
      expectSame(packed.with(1, 'ab' as Key), ['a', 'ab', keys[1]] as Key[], keys)
    },
  )
})
