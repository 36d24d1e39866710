import fc from 'fast-check'
import { expect, test } from 'vitest'
import type { Bytes } from '../../src/console/page/bytes.ts'
import {
  batchesOf,
  exportedKey,
  exportName,
  importedKeys,
} from '../../src/console/page/exported-keys.ts'

const bytes = fc.oneof(
  fc.uint8Array({ maxLength: 9 }).map((units) => Buffer.from(units)),
  fc.string({ unit: 'grapheme', maxLength: 9 }).map((text) => Buffer.from(text)),
)
const latin1 = bytes.map((some) => some.toString('latin1') as Bytes)
const pair = fc.record({ key: latin1.filter((key) => key !== ''), value: latin1 })

test('exported keys import as the same bytes', () => {
  const law = fc.property(
    fc.uniqueArray(pair, { minLength: 1, maxLength: 5, selector: ({ key }) => key }),
    (pairs) => {
      expect(importedKeys(Buffer.from(`[${pairs.map(exportedKey).join(',')}]`))).toEqual(pairs)
    },
  )
  fc.assert(law)
})

test.each([
  ['no', 'importNotJson', {}],
  ['["\xff"]', 'importNotText', {}],
  ['{}', 'importNotList', {}],
  ['[]', 'importEmpty', {}],
  ['[null]', 'importNoKey', { position: 1 }],
  ['[{"key":"a","value":""},{"key":""}]', 'importNoKey', { position: 2 }],
  ['[{"key":"a","value":1}]', 'importNoValue', { position: 1, key: 'a' }],
  ['[{"key":"a","base64":"%"}]', 'importBadBase64', { position: 1, key: 'a' }],
  ['[{"key":"a","value":""},{"key":"\\\\x61","value":""}]', 'importTwice', { key: 'a' }],
])('import rejects the file %s with %s', (file, problem, values) => {
  expect(() => importedKeys(Buffer.from(file, 'latin1'))).toThrow(
    expect.objectContaining({ problem, values: expect.objectContaining(values) }),
  )
})

test('import reads UTF-8 and UTF-16 files with a byte order mark', () => {
  const text = '\ufeff[\r\n{"key":"a","value":"é"}]'
  const wide = (): Buffer => Buffer.from(text, 'utf16le')
  for (const file of [Buffer.from(text), wide(), wide().swap16()]) {
    expect(importedKeys(file)).toEqual([{ key: 'a', value: '\xc3\xa9' }])
  }
})

test('batches are limited by the number of keys and by their size', () => {
  const lengths = (count: number, size: number): number[] => {
    const one = { key: 'k' as Bytes, value: 'v'.repeat(size) as Bytes }
    return batchesOf(Array.from({ length: count }, () => one)).map(({ length }) => length)
  }
  expect(lengths(300, 1)).toEqual([128, 128, 44])
  expect(lengths(5, 400_000)).toEqual([2, 2, 1])
  expect(lengths(2, 1_400_000)).toEqual([1, 1])
})

test.each([
  ['/config/prod/', 'config-prod'],
  ['../a:b\\c', 'a-b-c'],
  ['', 'keys'],
  ['\xff', 'keys'],
])('an export of %j is named after the folder and the time', (folder, name) => {
  const now = new Date(2026, 0, 31, 9, 41)
  expect(exportName(folder as Bytes, now)).toBe(`${name}-2026-01-31-0941.json`)
})
