/** Converting a value to the editor's text and back. */

import fc from 'fast-check'
import { expect, test } from 'vitest'
import { fromText } from '../../src/console/page/bytes.ts'
import { editable, fromEditor } from '../../src/console/page/value-format.ts'

/** Normalizes line endings as a browser's text area does. */
const throughTextArea = (text = ''): string => text.replaceAll(/\r\n?/g, '\n')

function edited(value: string, change: (text: string) => string): string {
  const before = fromText(value)
  return fromEditor(change(throughTextArea(editable(before))), before)
}

test('an unedited value keeps its exact bytes', () => {
  const text = fc.string({ unit: fc.constantFrom('a', ' ', '\n', '\r', '\r\n', '"', '1') })
  const json = fc.json().chain((one) => fc.constantFrom(one, ` ${one}\n`, one.replace(/,/g, ', ')))
  const law = fc.property(fc.oneof(text, json), (value) => {
    expect(edited(value, (same) => same)).toBe(fromText(value))
  })
  fc.assert(law)
})

test.each([
  ['CRLF line endings', 'a=1\r\nb=1\r\n', 'a=2\r\nb=2\r\n'],
  ['LF line endings', 'a=1\nb=1\n', 'a=2\nb=2\n'],
  ['compact JSON', '{"a":1,"b":[1]}', '{"a":2,"b":[2]}'],
  ['JSON in one line', '{"a": 1, "b": [1]}', '{"a":2,"b":[2]}'],
  ['indented JSON', '{\n  "a": 1\n}', '{\n  "a": 2\n}'],
])('an edit preserves the format: %s', (_, before, after) => {
  expect(edited(before, (text) => text.replaceAll('1', '2'))).toBe(after)
})
