import fc from 'fast-check'
import { expect, test } from 'vitest'
import type { Bytes } from '../../src/console/page/bytes.ts'
import { exportedKey, importedKeys } from '../../src/console/page/exported-keys.ts'

const bytes = fc.oneof(
  fc.uint8Array({ maxLength: 9 }).map((units) => Buffer.from(units)),
  fc.string({ unit: 'grapheme', maxLength: 9 }).map((text) => Buffer.from(text)),
)
const latin1 = bytes.map((some) => some.toString('latin1') as Bytes)
const pair = fc.record({ key: latin1.filter((key) => key !== ''), value: latin1 })

test('exported keys import as the same bytes', () => {
  const law = fc.property(fc.array(pair, { maxLength: 5 }), (pairs) => {
    expect(importedKeys(`[${pairs.map(exportedKey).join(',')}]`)).toEqual(pairs)
  })
  fc.assert(law)
})

test.each(['{}', '[1]', '[{"key":""}]', '[{"key":"a"}]', '[{"key":"a","value":1}]', 'no'])(
  'import rejects the file %s',
  (file) => {
    expect(() => importedKeys(file)).toThrow()
  },
)
