import { expect, test } from 'vitest'
import { fromText, toBase64, type Bytes } from '../../src/console/page/bytes.ts'
import { excerptOf, type Excerpt } from '../../src/console/page/keys/excerpt.ts'

function excerpt(value: Bytes, offset = 0, end = value.length): Excerpt {
  const part = toBase64(value.slice(offset, end) as Bytes)
  const facts = { revision: 1, isLeased: false, time: null, user: '', message: '' }
  return excerptOf({ excerpt: part, offset, size: value.length, ...facts })
}

test.each(['', ' a\tb ', '\ufeff汉é'])(
  'the whole one-line value %j can be edited in place',
  (text) => {
    expect(excerpt(fromText(text))).toEqual({ isBinary: false, text, line: fromText(text) })
  },
)

test.each(['a\nb', 'a\r\n  b', 'a\rb'])(
  'the line break in %j rules out editing in place',
  (text) => {
    expect(excerpt(fromText(text))).toEqual({ isBinary: false, text: 'a ↵ b', line: undefined })
  },
)

test('an excerpt that splits characters is still text, and cannot be edited in place', () => {
  expect(excerpt(fromText('汉字汉字'), 1, 11)).toEqual({
    isBinary: false,
    text: '…字汉…',
    line: undefined,
  })
})

test.each(['\xff', 'a\xe6', '\x08\x01'])('the value %j is binary', (value) => {
  expect(excerpt(value as Bytes)).toMatchObject({ isBinary: true, line: undefined })
})
