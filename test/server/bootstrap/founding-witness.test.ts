import { describe, expect, test } from 'vitest'
import { NO_MEMBER } from '../../../src/raft/types.ts'
import { AUTH_FORMAT, initialCheckpoint } from '../../../src/server/apply/checkpoint.ts'
import { FoundingWitness, isStillNew } from '../../../src/server/bootstrap/founding-witness.ts'

const CLUSTER = '00000000000000c1'
const checkpoint = initialCheckpoint(CLUSTER, '00000000000000a1')
const FOUNDED = { term: 1, vote: NO_MEMBER }

describe('a member', () => {
  test('counts as new until it votes or sees an election', () => {
    expect(isStillNew(checkpoint, FOUNDED)).toBe(true)
    expect(isStillNew(checkpoint, { ...FOUNDED, term: 2 })).toBe(false)
    expect(isStillNew(checkpoint, { ...FOUNDED, vote: checkpoint.memberId })).toBe(false)
  })

  test('never counts as new if it was restored or expects its data from a leader', () => {
    expect(isStillNew({ ...checkpoint, revision: 7 }, FOUNDED)).toBe(false)
    expect(isStillNew({ ...checkpoint, format: AUTH_FORMAT }, FOUNDED)).toBe(false)
    expect(isStillNew(checkpoint, { ...FOUNDED, term: 0 })).toBe(false)
  })
})

test('a process reports only on its own cluster, and remembers its co-founders', () => {
  const witness = new FoundingWitness('n1')
  const question = { type: 'founding', clusterId: CLUSTER, nonce: 'n2' } as const
  const answer = { type: 'founding', nonce: 'n1' }
  expect(witness.answer(question)).toEqual({ ...answer, isNew: false, knowsAsker: false })
  expect(witness.isNew).toBe(false)
  witness.watch(() => ({ clusterId: CLUSTER, isNew: true }))
  expect(witness.isNew).toBe(true)
  expect(witness.answer(question)).toEqual({ ...answer, isNew: true, knowsAsker: false })
  witness.onFounded(['n2', 'n3'])
  expect(witness.answer(question)).toEqual({ ...answer, isNew: true, knowsAsker: true })
  const other = { ...question, clusterId: '00000000000000c2' }
  expect(witness.answer(other)).toEqual({ ...answer, isNew: false, knowsAsker: false })
})
