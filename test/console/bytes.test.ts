import fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  endOfPrefix,
  fromBase64,
  fromShown,
  shown,
  toBase64,
  type Bytes,
} from '../../src/console/page/bytes.ts'

const bytes = fc
  .uint8Array({ maxLength: 12 })
  .map((units) => Buffer.from(units).toString('latin1') as Bytes)
const named = fc.oneof(
  bytes,
  fc.string({ unit: 'binary' }).map((text) => Buffer.from(text).toString('latin1') as Bytes),
  fc
    .constantFrom('\\x41', 'a\\', '\\\\x00', '/é/中', '\u200b')
    .map((text) => Buffer.from(text).toString('latin1') as Bytes),
)

test('a displayed key parses back to the same bytes', () => {
  fc.assert(fc.property(named, (name) => fromShown(shown(name)) === name))
})

test('printable text is displayed as is, and other bytes as escapes', () => {
  expect(shown(fromShown('/registry/pods/é 中'))).toBe('/registry/pods/é 中')
  expect(shown('a\0\xff' as Bytes)).toBe('a\\x00\\xff')
})

test.each([
  ['timeout ', 'timeout\\x20'],
  ['/a / b/c d', '/a\\x20/\\x20b/c d'],
  ['\u00a0é', '\\xc2\\xa0é'],
])('the blanks at the ends of %j are visible', (name, text) => {
  expect(shown(fromShown(name))).toBe(text)
  expect(fromShown(text)).toBe(fromShown(name))
})

test('bytes pass through base64 unchanged', () => {
  fc.assert(fc.property(bytes, (some) => fromBase64(toBase64(some)) === some))
})

test('a key is in a prefix range exactly when it starts with the prefix', () => {
  const law = fc.property(bytes, bytes, (prefix, key) => {
    const end = endOfPrefix(prefix)
    const isInside = key >= prefix && (end === '\0' || key < end)
    expect(isInside).toBe(key.startsWith(prefix))
  })
  fc.assert(law)
})
