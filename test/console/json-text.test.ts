import fc from 'fast-check'
import { expect, test } from 'vitest'
import { compactJson, indentedJson } from '../../src/console/page/json-text.ts'

const structure = fc.oneof(
  fc.array(fc.jsonValue({ maxDepth: 3 }), { maxLength: 4 }),
  fc.dictionary(fc.string(), fc.jsonValue({ maxDepth: 3 }), { maxKeys: 4 }),
)

test('JSON is indented and compacted like JSON.stringify', () => {
  const law = fc.property(structure, (value) => {
    const [compact, indented] = [JSON.stringify(value), JSON.stringify(value, null, 2)]
    expect(indentedJson(compact)).toBe(indented)
    expect(compactJson(indented)).toBe(compact)
  })
  fc.assert(law)
})

test('reformatting preserves numbers, escapes and duplicate fields', () => {
  const text = '{"id":12345678901234567890,"a":1.0e5,"a":"\\u00e9"}'
  expect(compactJson(indentedJson(text) ?? '')).toBe(text)
})

test('only objects and arrays are formatted as JSON', () => {
  for (const text of ['', '17', '"text"', 'null', '{', '[1,]', 'name: x']) {
    expect(indentedJson(text)).toBeUndefined()
  }
})
