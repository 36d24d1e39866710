import fc from 'fast-check'
import { expect, test, vi } from 'vitest'
import { ANOTHER_SERVER, answerOf } from '../../../src/client/retries/redial.ts'

const MEMBERS = ['a', 'b', 'c', 'd', 'e']

function roundRobin(members: readonly string[]) {
  let connections = 0
  return () => Promise.resolve({ memberId: members[connections++ % members.length] })
}

test('concurrent searches find exactly the members behind a round robin', async () => {
  const searches = fc.array(fc.constantFrom(...MEMBERS), { minLength: 1, maxLength: 6 })
  await fc.assert(
    fc.asyncProperty(fc.subarray(MEMBERS, { minLength: 1 }), searches, async (behind, wanted) => {
      const ask = roundRobin(behind)
      const results = wanted.map((id) =>
        answerOf('balancer', id, ask).then(
          ({ memberId }) => memberId,
          (error: Error) => error.message,
        ),
      )
      const expected = wanted.map((id) => (behind.includes(id) ? id : ANOTHER_SERVER))
      expect(await Promise.all(results)).toEqual(expected)
    }),
  )
})

test('a search that hangs delays neither another endpoint nor a first attempt', async () => {
  const hangsLater = vi
    .fn(() => new Promise<{ memberId: string }>(() => undefined))
    .mockResolvedValueOnce({ memberId: 'a' })
  void answerOf('hung', 'b', hangsLater)
  expect(await answerOf('other', 'b', roundRobin(MEMBERS))).toEqual({ memberId: 'b' })
  expect(await answerOf('hung', 'a', roundRobin(MEMBERS))).toEqual({ memberId: 'a' })
})
