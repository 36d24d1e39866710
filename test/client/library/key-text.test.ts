import { strictEqual } from 'node:assert'
import { expect, test } from 'vitest'
import { keyFromText, type Key } from '../../../src/base/key.ts'
import { keyOf, decodeKey } from '../../../src/client/library/key-text.ts'

test('turns overlong, truncated and surrogate sequences into text and back', () => {
  const bytes = [...'\0\x80\x90\xb2\xbf\xc0\xc3\xe0\xed\xf0\xf4\xff']
  let keys = ['']
  for (let length = 1; length <= 4; length++) {
    keys = keys.flatMap((key) => bytes.map((byte) => key + byte))
    for (const key of keys) strictEqual(keyOf(decodeKey(key as Key)), key)
  }
})

test('keeps the text around a binary byte readable', () => {
  const text = '\ufeffé\ufffd💩'
  const key = `${keyFromText(text)}\xe2${keyFromText(text)}` as Key
  expect([decodeKey(key), keyOf(decodeKey(key))]).toEqual([`${text}\udce2${text}`, key])
})

test('takes half a surrogate pair for a byte if it can be one, and otherwise throws', () => {
  expect(keyOf('💩'.slice(1))).toBe('\xa9')
  expect(() => keyOf('😀'.slice(1))).toThrow('half a character')
})
