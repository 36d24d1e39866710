import fc from 'fast-check'
import { expect, test } from 'vitest'
import type { Key } from '../../../src/base/key.ts'
import { nearbyRules } from '../../../src/server/services/nearby-rules.ts'
import { TEST_FACTOR } from '../../support/test-factor.ts'

const key = fc.string({ unit: fc.constantFrom('\0', '/', 'a', '\xff'), maxLength: 4 })
const manyKeys = fc.array(key as fc.Arbitrary<Key>, { minLength: 16, maxLength: 40 })

test('keeps exactly the rules whose prefix starts a key of a large write, in order', () => {
  fc.assert(
    fc.property(manyKeys, manyKeys, (prefixes, keys) => {
      const rules = prefixes.map((prefix) => ({ prefix }))
      const items = keys.map((one) => ({ key: one }))
      const expected = rules.filter(({ prefix }) => keys.some((one) => one.startsWith(prefix)))
      expect(nearbyRules(rules, items)).toEqual(expected)
    }),
    { numRuns: 100 * TEST_FACTOR },
  )
})
