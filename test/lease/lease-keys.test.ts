import fc from 'fast-check'
import { expect, test } from 'vitest'

import { rangeContains } from '../../src/base/key-range.ts'
import type { Key } from '../../src/base/key.ts'
import { LeaseKeys } from '../../src/lease/lease-keys.ts'
import { TEST_FACTOR } from '../support/test-factor.ts'

/** Runs of keys, so that the set grows from small to large and shrinks again. */
const anyRun = fc.record({
  way: fc.constantFrom('add', 'add', 'delete', 'delete-range', 'purge'),
  from: fc.nat(1500),
  count: fc.nat(1200),
  step: fc.constantFrom(1, 7),
})

function keyOf(number: number): Key {
  return String(number % 2000).padStart(4, '0') as Key
}

test('LeaseKeys behaves as a sorted set at any size', () => {
  fc.assert(
    fc.property(fc.array(anyRun, { minLength: 1, maxLength: 8 }), (runs) => {
      const keys = new LeaseKeys()
      const model = new Set<Key>()
      for (const { way, from, count, step } of runs) {
        const run = Array.from({ length: count }, (_, i) => keyOf(from + i * step))
        if (way === 'delete-range') {
          const range = { type: 'half-open', start: keyOf(from), end: keyOf(from + count) } as const
          keys.deleteRange(range)
          for (const key of [...model]) if (rangeContains(range, key)) model.delete(key)
        }
        for (const key of run) {
          if (way === 'add') keys.add(key)
          if (way === 'add') model.add(key)
          if (way === 'delete') keys.delete(key)
          if (way === 'delete') model.delete(key)
          if (way === 'purge') keys.purge(key)
          expect(keys.has(key)).toBe(model.has(key))
        }
        expect(keys.size).toBe(model.size)
        expect(keys.inOrder()).toEqual([...model].sort())
      }
      keys.clear()
      expect([keys.size, keys.inOrder()]).toEqual([0, []])
    }),
    { numRuns: 20 * TEST_FACTOR },
  )
})
