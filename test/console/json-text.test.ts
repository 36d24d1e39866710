import fc from 'fast-check'
import { expect, test } from 'vitest'
import { indentedJson, spacedLike } from '../../src/console/page/json-text.ts'

const structure = fc.oneof(
  fc.array(fc.jsonValue({ maxDepth: 3 }), { maxLength: 4 }),
  fc.dictionary(fc.string(), fc.jsonValue({ maxDepth: 3 }), { maxKeys: 4 }),
)

test('JSON is indented and compacted like JSON.stringify', () => {
  const law = fc.property(structure, (value) => {
    const [compact, indented] = [JSON.stringify(value), JSON.stringify(value, null, 2)]
    expect(indentedJson(compact)).toBe(indented)
    expect(spacedLike(indented, compact)).toBe(compact)
  })
  fc.assert(law)
})

test('reformatting preserves numbers, escapes and duplicate fields', () => {
  const text = '{"id":12345678901234567890,"a":1.0e5,"a":"\\u00e9"}'
  expect(spacedLike(indentedJson(text) ?? '', '[]')).toBe(text)
})

test('respacing never changes what the JSON means', () => {
  const law = fc.property(structure, structure, (value, model) => {
    const spaced = spacedLike(JSON.stringify(value, null, 2), JSON.stringify(model, null, '\t'))
    expect(JSON.stringify(JSON.parse(spaced))).toBe(JSON.stringify(value))
  })
  fc.assert(law)
})

test('very deep JSON is not indented', () => {
  const nested = (depth: number): string => '['.repeat(depth) + ']'.repeat(depth)
  expect(indentedJson(nested(64))).toBeDefined()
  expect(indentedJson(nested(65))).toBeUndefined()
})

test('only objects and arrays are formatted as JSON', () => {
  for (const text of ['', '17', '"text"', 'null', '{', '[1,]', 'name: x']) {
    expect(indentedJson(text)).toBeUndefined()
  }
})
