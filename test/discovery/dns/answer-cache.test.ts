import { expect, test } from 'vitest'
import { AnswerCache } from '../../../src/discovery/dns/answer-cache.ts'

test.each([
  [512, true],
  [513, false],
])('caches answers to questions of %i bytes: %s', (length, isKept) => {
  const cache = new AnswerCache()
  const question = Buffer.alloc(length, 'q')
  cache.find(question, 1)
  for (let i = 0; i < 8; i++) cache.add(question, Buffer.from('an answer'))
  expect(cache.find(question, 1) !== undefined).toBe(isKept)
  expect(cache.find(question, 2)).toBeUndefined()
})
