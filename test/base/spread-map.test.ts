import fc from 'fast-check'
import { expect, test, vi } from 'vitest'
import { keyFromText, type Key } from '../../src/base/key.ts'
import { SpreadMap } from '../../src/base/spread-map.ts'
import { TEST_FACTOR } from '../support/test-factor.ts'

const STEPS = fc.array(
  fc.tuple(
    fc.constantFrom('set', 'set', 'set', 'delete', 'clear'),
    fc.integer({ min: 0, max: 60 }).map((n) => keyFromText(`key/${n}`)),
  ),
  { maxLength: 200, size: 'max' },
)

test('behaves like a Map', () => {
  fc.assert(
    fc.property(STEPS, (steps) => {
      const map = new SpreadMap<{ readonly at: number }>()
      const model = new Map<Key, { readonly at: number }>()
      steps.forEach(([step, key], at) => {
        if (step === 'set') {
          map.set(key, { at })
          model.set(key, { at })
        } else if (step === 'delete') {
          map.delete(key)
          model.delete(key)
        } else if (at % 20 === 0) {
          map.clear()
          model.clear()
        }
        expect(map.get(key)).toEqual(model.get(key))
        expect(map.size).toBe(model.size)
      })
      expect(new Map(map)).toEqual(model)
    }),
    { numRuns: 100 * TEST_FACTOR },
  )
})

test.each(['key/', 'a/long/name/that/all/of/them/have/', ''])(
  'spreads keys with the prefix "%s" evenly',
  (prefix) => {
    const map = new SpreadMap<object>()
    const set = vi.spyOn(Map.prototype, 'set')
    try {
      for (let n = 0; n < 25_600; n++) map.set(keyFromText(`${prefix}${n}/end`), map)
      const parts = new Set(set.mock.contexts)
      expect(Math.max(...[...parts].map((part) => (part as Map<Key, object>).size))).toBeLessThan(
        300,
      )
    } finally {
      set.mockRestore()
    }
  },
)
