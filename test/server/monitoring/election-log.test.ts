import { beforeEach, expect, test } from 'vitest'
import { NO_MEMBER } from '../../../src/raft/types.ts'
import { ElectionLog } from '../../../src/server/monitoring/election-log.ts'
import { ManualClock } from '../support/doubles.ts'

let clock: ManualClock
let reachable: Set<string>
let elections: ElectionLog

beforeEach(() => {
  clock = new ManualClock()
  reachable = new Set(['b', 'c'])
  elections = new ElectionLog({
    clock,
    wallMs: () => 7,
    memberId: 'a',
    isReachable: (id) => reachable.has(id),
  })
  elections.onLeader('b', 2)
})

function newest(): object | undefined {
  return elections.last[0]
}

test('the first leader has the reason "started"', () => {
  expect(newest()).toEqual({ time: 7, term: 2, leader: 'b', reason: 'started', withoutMs: 0 })
})

test('a leader that was unreachable is the reason, even if it is back by the election', () => {
  reachable.delete('b')
  elections.onLeader(NO_MEMBER, 2)
  reachable.add('b')
  clock.advance(1200)
  elections.onLeader('c', 3)
  expect(newest()).toMatchObject({ leader: 'c', reason: 'unreachable', withoutMs: 1200 })
})

test('a reachable leader counts as replaced, and this member as resigned', () => {
  elections.onLeader('a', 3)
  expect(newest()).toMatchObject({ leader: 'a', reason: 'replaced', withoutMs: 0 })
  elections.onLeader(NO_MEMBER, 4)
  elections.onLeader('c', 4)
  expect(newest()).toMatchObject({ leader: 'c', reason: 'resigned' })
})

test('a leader that returns in the same term is no election, and its absence is forgotten', () => {
  elections.onLeader(NO_MEMBER, 2)
  clock.advance(2000)
  elections.onLeader('b', 2)
  expect(elections.last).toHaveLength(1)
  elections.onLeader('b', 3)
  expect(newest()).toMatchObject({ leader: 'b', term: 3, withoutMs: 0 })
})

test('the last twenty elections are kept', () => {
  for (let term = 3; term < 100; term++) elections.onLeader(term % 2 === 0 ? 'b' : 'c', term)
  expect(elections.last.map(({ term }) => term)).toEqual(
    Array.from({ length: 20 }, (_, i) => 99 - i),
  )
})
