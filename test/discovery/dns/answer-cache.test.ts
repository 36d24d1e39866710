import { expect, test } from 'vitest'
import { AnswerCache } from '../../../src/discovery/dns/answer-cache.ts'

test.each([
  [512, true],
  [513, false],
])('caches answers to questions of %i bytes: %s', (length, isKept) => {
  const cache = new AnswerCache()
  const question = Buffer.alloc(length, 'q')
  cache.add(cache.turnsOf(question, 1), Buffer.from('an answer'))
  expect(cache.turnsOf(question, 1).next(question) !== undefined).toBe(isKept)
  expect(cache.turnsOf(question, 2).next(question)).toBeUndefined()
})

test.each([
  [32_767, true],
  [32_768, false],
])('keeps %i answers: %s', (count, isKept) => {
  const cache = new AnswerCache()
  const question = Buffer.from('a question')
  const turns = Object.assign(cache.turnsOf(question, 1), { count })
  for (let i = 0; i < count; i++) {
    turns.next(question)
    cache.add(turns, question)
  }
  expect(cache.turnsOf(question, 1).next(question) !== undefined).toBe(isKept)
})
