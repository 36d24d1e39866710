import fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  MESSAGE_HEADER,
  MESSAGE_MAX,
  messageIn,
  messageMetadata,
} from '../../src/base/write-message.ts'

test('any text up to the limit travels as printable ASCII, and arrives unchanged', () => {
  const texts = fc.string({ unit: 'binary', maxLength: MESSAGE_MAX, size: 'max' })
  const law = fc.property(texts, (text) => {
    const header = messageMetadata(text)[MESSAGE_HEADER]
    expect(header ?? '').toMatch(/^[!-~]*$/)
    expect(messageIn(header)).toBe(text)
  })
  fc.assert(law, { examples: [['😀'.repeat(MESSAGE_MAX)], ['']] })
})

test.each([
  ['is too long', 'x'.repeat(MESSAGE_MAX + 1)],
  ['has a stray percent sign', '100%'],
  ['is not UTF-8', '%ff'],
  ['is not encoded', 'grÃ¶ÃŸe'],
])('rejects a header that %s', (_, header) => {
  expect(messageIn(header)).toBeUndefined()
})
