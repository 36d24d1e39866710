/** Converting a value to the editor's text and back, and merging two edits. */

import fc from 'fast-check'
import { expect, test } from 'vitest'
import { fromText } from '../../src/console/page/bytes.ts'
import { syntaxProblem } from '../../src/console/page/keys/syntax.ts'
import * as yaml from '../../src/console/page/keys/yaml-text.ts'
import {
  comparable,
  fromEditor,
  mergedValue,
  toEditor,
} from '../../src/console/page/value-format.ts'

function edited(value: string, change: (text: string) => string): string {
  const before = fromText(value)
  return fromEditor(change(toEditor(before) ?? ''), before)
}

const merge = (base: string, mine: string, theirs: string): string | undefined =>
  mergedValue(fromText(base), fromText(mine), fromText(theirs))

const text = fc.string({ unit: fc.constantFrom('a', ' ', '\n', '\r', '\r\n', '"', 'é', '\0') })

test('an unedited value keeps its exact bytes', () => {
  const json = fc.json().chain((one) => fc.constantFrom(one, ` ${one}\n`, one.replace(/,/g, ', ')))
  const law = fc.property(fc.oneof(text, json), (value) => {
    expect(edited(value, (same) => same)).toBe(fromText(value))
  })
  fc.assert(law)
})

test('an edit of text changes only the bytes that were typed', () => {
  const law = fc.property(text, text, (head, tail) => {
    const after = edited(`${head}OLD${tail}`, (old) => old.replace('OLD', 'NEW'))
    expect(after).toBe(fromText(`${head}NEW${tail}`))
  })
  fc.assert(law)
})

test('an edit of JSON keeps all of its white space', () => {
  const gap = fc.constantFrom('', '', ' ', '  ', '\t', '\r')
  const tokens = '{ "a" : [ 0 , { } , 0 ] , "b" : "OLD" , "c" : 12345678901234567890 }'.split(' ')
  const gaps = fc.array(gap, { minLength: tokens.length, maxLength: tokens.length })
  const law = fc.property(gaps, fc.constantFrom('', '\n', '\r\n'), (spaces, end) => {
    const value = tokens.map((token, i) => spaces[i] + token).join('') + end
    expect(edited(value, (old) => old.replace('OLD', 'NEW'))).toBe(value.replace('OLD', 'NEW'))
  })
  fc.assert(law)
})

test.each([
  ['CRLF lines', 'a=1\r\nb', 'a=1\nc=3', 'a=1\r\nc=3\r\nb'],
  ['mixed line endings', 'x\na=1\r\nb\n', 'a=1\nc=3', 'x\na=1\r\nc=3\r\nb\n'],
  ['compact JSON', '{"a":1}', '1,\n"c": [3, 4]', '{"a":1,"c":[3,4]}'],
  ['spaced JSON', '{ "a": 1 }\n', '1,\n"c":3', '{ "a": 1, "c": 3 }\n'],
  ['JSON with tabs', '{\n\t"a": 1\n}', '1,\n\t"c": 3', '{\n\t"a": 1,\n\t"c": 3\n}'],
])('an addition follows the format of %s', (_, before, typed, after) => {
  expect(edited(before, (old) => old.replace(/(a=)?1/, typed))).toBe(after)
})

test.each(['${N}', '${N:-5}', '{{ n }}', '$N', 'two words'])(
  'one-line JSON stays on its line if a number becomes %s',
  (typed) => {
    const before = '{"a":1,"b":[2, 3]}'
    expect(edited(before, (old) => old.replace('1', typed))).toBe(before.replace('1', typed))
  },
)

test.each(['a: 1\nb: [2]', '{\n// why\n"a": 1\n}', '{\n"a": "1\n}'])(
  'one-line JSON that becomes %j is saved as it was typed',
  (typed) => expect(edited('{"a":1}', () => typed)).toBe(typed),
)

test.each([
  ['{"a":1}', '{"a":2}', '{\n  "a": 1\n}'],
  ['{"a":1}', '{"a":${N}}', '{"a":1}'],
  ['{"a":1}', '{\n  "a": 2\n}', '{"a":1}'],
  ['{"a":1}', '{"a": 1}', '{"a":1}'],
])('a diff of %j and %j shows the first as %j', (value, other, text) => {
  expect(comparable(fromText(value), fromText(other))).toBe(text)
})

test('a line that was typed in place is saved as it is', () => {
  expect(edited('{"a":1}', () => '{"a": 2}')).toBe('{"a": 2}')
})

test.each([
  ['neighbouring lines', 'a\nb\nc', 'A\nb\nc', 'a\nB\nc', 'A\nB\nc'],
  ['an addition and a deletion', 'a\nb\nc\n', 'a\nb\nc\nd\n', 'b\nc\n', 'b\nc\nd\n'],
  ['the same change and another', 'a\nb\nc', 'A\nb\nc', 'A\nb\nC', 'A\nb\nC'],
  ['fields of one-line JSON', '{"a":1,"b":1}', '{"a":2,"b":1}', '{"a":1,"b":3}', '{"a":2,"b":3}'],
  ['CRLF lines', 'a\r\nb\r\n', 'A\r\nb\r\n', 'a\r\nB\r\n', 'A\r\nB\r\n'],
  ['a field added twice', '{"a":1,"b":1}', '{"t":1,"a":1,"b":1}', '{"a":1,"t":2,"b":1}', undefined],
  [
    'one name in two objects',
    '[{"a":1},{"b":1}]',
    '[{"t":1,"a":1},{"b":1}]',
    '[{"a":1},{"t":2,"b":1}]',
    '[{"t":1,"a":1},{"t":2,"b":1}]',
  ],
  ['a variable added twice', 'A=1\n', 'T=1\nA=1\n', 'A=1\nT=2\n', undefined],
  ['one line changed twice', 'a\nb', 'a\nmine', 'a\ntheirs', undefined],
  ['a change of a deleted line', 'a\nb\nc', 'a\nB\nc', 'a', undefined],
  ['two additions in one place', 'a\nb', 'a\n1\nb', 'a\n2\nb', undefined],
  ['an addition among deleted lines', 'a\nb\nc\nd', 'a\nb\n1\nc\nd', 'a\nd', undefined],
])('merges edits unless they overlap: %s', (_, base, mine, theirs, expected) => {
  expect(merge(base, mine, theirs)).toBe(expected)
  expect(merge(base, theirs, mine)).toBe(expected)
})

test('a merge with an unchanged side is the other side', () => {
  const lines = fc.array(fc.constantFrom('a', 'b', 'c', '')).map((some) => some.join('\n'))
  const law = fc.property(lines, lines, (base, other) => {
    expect([merge(base, base, other), merge(base, other, base)]).toEqual([other, other])
  })
  fc.assert(law)
})

test.each([
  ['{"a":1}', '{"a":1,}', 'json'],
  ['a: 1\nb: 2', 'a: 1\n b: 2', 'yaml'],
  ['# note\n---\n- a\n- b', '- a\nb', 'yaml'],
  ['{"a":1}', '{"a":2}', undefined],
  ['a: 1\nb: 2', 'a: 1\n---\nb: 3', undefined],
  ['[section]\na=1', '[section]\na=2', undefined],
  ['note: one', 'note: one: two', undefined],
])('changing %j to %j warns about %s', (before, after, syntax) => {
  expect(syntaxProblem(fromText('/key'), after, fromText(before), yaml)?.syntax).toBe(syntax)
})

test.each([
  ['limits.json', 'items: 5', 'json'],
  ['limits.JSON', '{"items":5}', undefined],
  ['app.yml', 'a: [1', 'yaml'],
  ['limits', '{"items":5', 'json'],
  ['hosts', '["a",]', 'json'],
  ['php.ini', '[section]', undefined],
  ['greeting', '{{ name }}', undefined],
])('a new key %s with the value %j warns about %s', (name, text, syntax) => {
  expect(syntaxProblem(fromText(name), text, fromText(''), yaml)?.syntax).toBe(syntax)
})
