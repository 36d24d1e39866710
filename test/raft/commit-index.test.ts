/** The leader may delay its commit index, but only where no client waits for it. */

import { describe, expect, test } from 'vitest'
import type { Message, MsgApp, Ready } from '../../src/raft/types.ts'
import { accepted, append, become, drain, entry, memberWith } from './paper-member.ts'
import { bytes } from '../support/bytes.ts'
import { encodeConfChange } from './support/member.ts'
import type { Member, Options } from './support/member.ts'

const LAST = 3

/** Leads 2 and 3 in term 2; all have its log up to LAST, where a new entry waits for them. */
function leader(options: Options = {}, proposed?: Message): Member {
  const member = memberWith([1], 3, options)
  become('leader', member)
  for (const from of ['2', '3']) member.raw.step(accepted(from, 2, LAST - 1))
  drain(member)
  if (proposed === undefined) member.raw.propose(bytes('a'))
  else member.raw.step(proposed)
  drain(member)
  member.raw.step(accepted('2', 2, LAST))
  return member
}

/** Returns the members that get a commit index without entries. */
function told({ messages }: Ready): string[] {
  return messages
    .filter((message): message is MsgApp => message.type === 'MsgApp')
    .filter(({ entries, commit }) => entries.length === 0 && commit === LAST)
    .map(({ to }) => to)
}

describe('the commit index', () => {
  test('the leader sends a new commit index at once by default', () => {
    const { raw } = leader()
    expect(told(raw.ready())).toEqual(['2', '3'])
    expect(raw.hasDelayedCommit).toBe(false)
  })

  test('a follower does not acknowledge a bare commit index, unless the leader asks again', () => {
    const member = memberWith([1])
    const responsesTo = (message: Message): Message[] => {
      member.raw.step(message)
      return drain(member)
    }
    expect(responsesTo(append(2, 1, 1, [entry(2, 2)]))).toMatchObject([{ index: 2 }])
    expect(responsesTo(append(2, 2, 2, [], 2))).toEqual([])
    expect(member.raw.committed).toBe(2)
    expect(responsesTo(append(2, 2, 2, [], 2))).toMatchObject([{ index: 2 }])
  })

  test("a follower acknowledges a new leader's bare commit index", () => {
    const member = memberWith([1])
    member.raw.step(append(2, 1, 1, [entry(2, 2)]))
    drain(member)
    member.raw.step(append(3, 2, 2, [], 2))
    expect(drain(member)).toMatchObject([{ type: 'MsgAppResp', term: 3, index: 2 }])
  })

  test('the leader may delay the commit index until sendDelayedCommit()', () => {
    const { raw } = leader()
    const ready = raw.ready(true)
    expect(ready.committedEntries).toHaveLength(1)
    expect(told(ready)).toEqual([])
    expect(raw.hasDelayedCommit).toBe(true)
    expect(raw.hasReady()).toBe(false)
    raw.sendDelayedCommit()
    expect(told(raw.ready())).toEqual(['2', '3'])
    expect(raw.hasDelayedCommit).toBe(false)
  })

  test('a delayed commit index goes out with the next entries', () => {
    const { raw } = leader()
    raw.ready(true)
    raw.propose(bytes('b'))
    expect(raw.ready(true).messages).toMatchObject([
      { to: '2', commit: LAST, entries: [{ index: LAST + 1 }] },
      { to: '3', commit: LAST, entries: [{ index: LAST + 1 }] },
    ])
    expect(raw.hasDelayedCommit).toBe(false)
  })

  test('the commit index is not delayed for the follower that proposed the entry', () => {
    const entries = [{ type: 'EntryNormal', data: bytes('a') }] as const
    const prop = { type: 'MsgProp', from: '2', to: '1', term: 0, forwardId: 7, entries } as const
    const { raw } = leader({}, prop)
    expect(told(raw.ready(true))).toEqual(['2'])
    expect(raw.hasDelayedCommit).toBe(true)
  })

  test('the commit index is not delayed for a follower with a pending read', () => {
    const { raw } = leader()
    raw.ready(true)
    raw.step({ type: 'MsgReadIndex', from: '3', to: '1', term: 0, context: 'r' })
    const ready = raw.ready(true)
    expect(ready.messages[0]).toMatchObject({ type: 'MsgReadIndexResp', to: '3', index: LAST })
    expect(told(ready)).toEqual(['3'])
  })

  test('the commit index of a membership change is not delayed', () => {
    const member = leader()
    const { raw } = member
    raw.ready()
    raw.applied(LAST)
    raw.proposeConfChange(encodeConfChange('remove', '3'))
    drain(member)
    raw.step(accepted('2', 2, LAST + 1))
    const ready = raw.ready(true)
    expect(ready.messages).toMatchObject([
      { type: 'MsgApp', to: '2', commit: LAST + 1 },
      { type: 'MsgApp', to: '3', commit: LAST + 1 },
    ])
    expect(ready.committedEntries).toEqual([])
  })

  test('the leader owes no commit index to a paused follower', () => {
    const { raw } = leader({ maxInflightMessages: 1 })
    raw.ready(true)
    raw.sendDelayedCommit()
    expect(told(raw.ready())).toEqual(['2'])
    expect(raw.hasDelayedCommit).toBe(false)
  })
})
