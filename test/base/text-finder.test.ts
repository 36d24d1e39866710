import assert from 'node:assert/strict'
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { TextFinder } from '../../src/base/text-finder.ts'

const texts = (maxLength: number): fc.Arbitrary<string> =>
  fc.string({ unit: fc.constantFrom('a', 'a', 'a', '.', 'A'), maxLength, size: 'max' })

test('finds the same position as indexOf', () => {
  fc.assert(
    fc.property(texts(5), texts(60), fc.nat(60), (wanted, text, offset) => {
      const from = Math.min(offset, text.length)
      assert.equal(new TextFinder(wanted).indexIn(text, from), text.indexOf(wanted, from))
    }),
  )
  expect(new TextFinder('aabaaabaaac').indexIn('aabaaabaaabaaac')).toBe(4)
})

test('can ignore the case of ASCII letters, and of nothing else', () => {
  const indexOf = (wanted: string, text: string): number =>
    new TextFinder(wanted, { ignoresCase: true }).indexIn(text)
  expect(indexOf('aZ', '-Az')).toBe(1)
  expect([indexOf('@', '`'), indexOf('[', '{'), indexOf('\xc9', '\xe9')]).toEqual([-1, -1, -1])
})

test('reads each character once, even if the text nearly matches everywhere', () => {
  let reads = 0
  const letters = 'a'.repeat(100_000)
  const charCodeAt = (at: number): number => (reads++, letters.charCodeAt(at))
  const text = { length: letters.length, charCodeAt, toString: () => letters }
  const finder = new TextFinder(`${'a'.repeat(500)}b${'a'.repeat(499)}`)
  expect(finder.indexIn(text as unknown as string)).toBe(-1)
  expect(reads).toBe(text.length)
})
