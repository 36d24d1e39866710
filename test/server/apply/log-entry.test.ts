import { expect, test } from 'vitest'
import { confChangeOf, requestOf } from '../../../src/server/apply/log-entry.ts'

test('reports the position of an unreadable entry and the reason', () => {
  const entry = { index: 7, term: 2, data: Buffer.from('0aff', 'hex') }
  const sentence = 'a log entry cannot be decoded (index=7, term=2, reason=unexpected EOF)'
  expect(() => requestOf({ ...entry, type: 'EntryNormal' })).toThrow(sentence)
  expect(() => confChangeOf({ ...entry, type: 'EntryConfChange' })).toThrow(sentence)
})
