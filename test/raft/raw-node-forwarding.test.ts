import { describe, expect, test } from 'vitest'
import { AssertionError } from '../../src/base/assert.ts'
import type { Message, MsgProp } from '../../src/raft/types.ts'
import { accepted, append, become, drain, grant, memberWith } from './paper-member.ts'
import { bytes } from '../support/bytes.ts'
import { confStateOf, Disk, encodeConfChange, Member } from './support/member.ts'
import { SeededRandom } from '../support/seeded-random.ts'

const add = encodeConfChange('add-learner', '4')

/** Follows 2. */
function follower(options = {}): Member {
  const member = memberWith([1], 3, options)
  member.raw.step(append(1, 1, 1))
  drain(member)
  return member
}

/** Leads in term 2, everything committed. */
function leader(options = {}): Member {
  const member = memberWith([1], 3, options)
  become('leader', member)
  member.raw.step(accepted('2', 2, 2))
  drain(member)
  return member
}

function props(messages: readonly Message[]): MsgProp[] {
  return messages.filter((message): message is MsgProp => message.type === 'MsgProp')
}

function forwarded(forwardId: number, ...data: string[]): MsgProp {
  const entries = data.map((one) => ({ type: 'EntryNormal' as const, data: bytes(one) }))
  return { type: 'MsgProp', from: '2', to: '1', term: 0, forwardId, entries }
}

const change: MsgProp = {
  ...forwarded(7),
  entries: [{ type: 'EntryConfChange', data: add }],
}

const refusal: Message = { type: 'MsgPropRefused', from: '1', to: '2', term: 0, forwardId: 7 }

describe('a follower that passes proposals on', () => {
  test('a follower gives each turn’s MsgProp a new forward id', () => {
    const { raw } = follower()
    expect(raw.propose(bytes('a'))).toEqual({ ok: true, forwardId: 1 })
    expect(raw.propose(bytes('b'))).toEqual({ ok: true, forwardId: 1 })
    expect(props(raw.ready().messages)).toMatchObject([{ forwardId: 1, entries: [{}, {}] }])
    expect(raw.propose(bytes('c'))).toEqual({ ok: true, forwardId: 2 })
  })

  test('a follower forwards a membership change in its own message, in order', () => {
    const { raw } = follower()
    raw.propose(bytes('a'))
    expect(raw.proposeConfChange(add)).toEqual({ ok: true, forwardId: 2 })
    expect(raw.propose(bytes('b'))).toEqual({ ok: true, forwardId: 3 })
    expect(raw.propose(bytes('c'))).toEqual({ ok: true, forwardId: 3 })
    expect(props(raw.ready().messages).map(({ entries }) => entries.length)).toEqual([1, 1, 2])
  })

  test('a follower starts another MsgProp when one is full', () => {
    const { raw } = follower({ maxBytesPerMessage: 10 })
    const ids = ['aaaa', 'bbbb', 'cccc', 'd', 'this-one-is-larger', 'e'].map((data) => {
      const result = raw.propose(bytes(data))
      return result.ok ? result.forwardId : undefined
    })
    expect(ids).toEqual([1, 1, 2, 2, 3, 4])
  })

  test('a restarted follower does not reuse forward ids', () => {
    const ids = [1, 2].map((seed) =>
      follower({ random: new SeededRandom(seed) }).raw.propose(bytes('a')),
    )
    expect(ids[0]).not.toEqual(ids[1])
  })

  test('a member reports refused proposals in any role', () => {
    const { raw } = follower()
    raw.campaign()
    raw.step({ ...refusal, from: '2', to: '1', forwardId: 5 })
    expect(raw.hasReady()).toBe(true)
    expect(raw.ready().refusedProposals).toEqual([5])
    expect(raw.ready().refusedProposals).toEqual([])
  })

  test('a queued MsgProp still goes to the former leader, which refuses it', () => {
    const { raw } = follower()
    raw.propose(bytes('a'))
    raw.step({ ...append(2, 1, 1), from: '3' })
    expect(raw.propose(bytes('b'))).toEqual({ ok: true, forwardId: 2 })
    expect(props(raw.ready().messages)).toMatchObject([{ to: '2' }, { to: '3' }])
  })
})

describe('a member that is sent proposals', () => {
  test('a leader appends all forwarded proposals and sends no response', () => {
    const member = leader()
    member.raw.step(forwarded(7, 'a', 'b'))
    const ready = member.raw.ready()
    expect(ready.append?.entries).toHaveLength(2)
    expect(ready.messages.map(({ type }) => type)).not.toContain('MsgPropRefused')
  })

  test('a member that does not lead refuses forwarded proposals and does not pass them on', () => {
    const member = follower()
    member.raw.step({ ...forwarded(7, 'a'), from: '3' })
    expect(drain(member)).toEqual([{ ...refusal, to: '3' }])
    member.raw.campaign()
    drain(member)
    member.raw.step(forwarded(7, 'a'))
    expect(drain(member)).toEqual([])
    for (let tick = 0; tick < 2; tick++) member.raw.tick()
    expect(drain(member)).toEqual([refusal])
    member.raw.step(forwarded(7, 'a'))
    member.raw.step(append(2, 1, 1))
    expect(drain(member)).toContainEqual(refusal)
  })

  test('a leader refuses forwarded proposals during a transfer', () => {
    const member = leader()
    member.raw.transferLeadership('3')
    member.raw.step(forwarded(7, 'a'))
    expect(drain(member)).toContainEqual(refusal)
    expect(member.raw.status().lastIndex).toBe(2)
  })

  test('a leader refuses a whole MsgProp whose entries are too large together', () => {
    const member = leader({ maxUncommittedBytes: 10 })
    member.raw.propose(bytes('12345'))
    member.raw.step(forwarded(7, '1234', '56'))
    expect(drain(member)).toContainEqual(refusal)
    expect(member.raw.status().lastIndex).toBe(3)
    member.raw.step(forwarded(8, '12', '345'))
    expect(member.raw.status().lastIndex).toBe(5)
  })

  test('a leader refuses a forwarded membership change while another is unapplied', () => {
    const member = leader()
    member.raw.step(change)
    member.raw.step({ ...change, forwardId: 8 })
    expect(drain(member)).toContainEqual({ ...refusal, forwardId: 8 })
    expect(member.raw.status().lastIndex).toBe(3)
  })

  test('a leader refuses an empty membership change, which would leave a joint configuration', () => {
    const member = leader()
    member.raw.step({ ...change, entries: [{ type: 'EntryConfChange', data: new Uint8Array(0) }] })
    expect(drain(member)).toContainEqual(refusal)
    const left = member.raw.proposeConfChange(new Uint8Array(0))
    expect(left).toEqual({ ok: false, error: 'empty-conf-change' })
  })

  test('a removed leader refuses forwarded proposals', () => {
    const member = leader()
    member.raw.proposeConfChange(encodeConfChange('remove', '1'))
    drain(member)
    member.raw.step(accepted('2', 2, 3))
    drain(member)
    member.raw.step(forwarded(7, 'a'))
    expect(drain(member)).toContainEqual(refusal)
  })

  test('a leader ignores a MsgProp that mixes a membership change with other entries', () => {
    const member = leader()
    const entries = [...change.entries, ...forwarded(7, 'a').entries]
    member.raw.step({ ...change, entries })
    member.raw.step({ ...change, entries: [] })
    expect(member.raw.status().lastIndex).toBe(2)
  })
})

describe('flow control', () => {
  test('a leader probes a member instead of pipelining after messages to it were dropped', () => {
    const member = leader()
    for (const data of ['a', 'b']) member.raw.propose(bytes(data))
    drain(member)
    expect(member.raw.status().progress.get('2')).toMatchObject({ inflight: 1, next: 5 })
    member.raw.reportUnreachable('2')
    member.raw.reportUnreachable('9')
    const after = { state: 'StateProbe', match: 2, next: 3, inflight: 0, inflightBytes: 0 }
    expect(member.raw.status().progress.get('2')).toMatchObject(after)
    member.raw.propose(bytes('c'))
    const sent = (): Message[] =>
      drain(member).filter(({ type, to }) => type === 'MsgApp' && to === '2')
    expect(sent()).toMatchObject([{ index: 2, entries: [{}, {}, {}] }])
    member.raw.propose(bytes('d'))
    expect(sent()).toEqual([])
  })

  test('a leader sends as many entries as fit in the window', () => {
    const member = leader({ maxInflightBytes: 100 })
    for (const id of ['2', '3']) member.raw.step(accepted(id, 2, 2))
    const counts = ['a', 'bcdef'].map((text) => {
      for (const data of text) member.raw.propose(bytes(data))
      return drain(member).map((message) => {
        return message.type === 'MsgApp' && message.to === '2' ? message.entries.length : 0
      })
    })
    expect(counts.map((lengths) => Math.max(...lengths))).toEqual([1, 3])
    expect(member.raw.status().progress.get('2')).toMatchObject({ inflightBytes: 100 })
  })

  test('dropped messages do not abort a snapshot in flight', () => {
    const member = memberWith([1, 1, 1], 3, {}, 3)
    become('leader', member)
    member.raw.step(accepted('2', 2, 4))
    drain(member)
    member.checkpoint()
    const reject = { reject: true, rejectHint: 0, logTerm: 0 }
    member.raw.step({ type: 'MsgAppResp', from: '3', to: '1', term: 2, index: 3, ...reject })
    expect(member.raw.ready().snapshotsToSend).toEqual(['3'])
    member.raw.reportUnreachable('3')
    expect(member.raw.status().progress.get('3')?.state).toBe('StateSnapshot')
  })
})

describe('the start-up shortcut', () => {
  test('advanceTicks skips ticks, but never the last one before an election', () => {
    const member = memberWith([1])
    member.raw.advanceTicks(1000)
    expect(member.raw.status().role).toBe('follower')
    member.raw.tick()
    expect(member.raw.status().role).toBe('candidate')
  })

  test('advanceTicks adds to the ticks that have already passed', () => {
    const member = memberWith([1])
    for (let tick = 0; tick < 3; tick++) member.raw.tick()
    member.raw.advanceTicks(4)
    for (let tick = 0; tick < 2; tick++) member.raw.tick()
    expect(member.raw.status().role).toBe('follower')
    member.raw.tick()
    expect(member.raw.status().role).toBe('candidate')
  })

  test('advanceTicks does nothing once another member has been heard from', () => {
    const member = memberWith([1])
    const vote = { type: 'MsgPreVote', from: '3', to: '1', term: 2, index: 0, logTerm: 0 } as const
    member.raw.step({ ...vote, transfer: false })
    member.raw.advanceTicks(9)
    member.raw.tick()
    expect(member.raw.status().role).toBe('follower')
  })

  test('advanceTicks does nothing on a candidate or leader', () => {
    const disk = new Disk()
    disk.confState = confStateOf(['1', '2', '3'])
    const member = new Member('1', disk)
    member.raw.campaign()
    member.raw.advanceTicks(9)
    member.raw.tick()
    expect(member.raw.status().term).toBe(1)
    expect(() => member.raw.advanceTicks(-1)).toThrow(AssertionError)
  })
})

describe('invalid messages', () => {
  test('a heartbeat beyond the log commits nothing, and is answered', () => {
    const member = memberWith([1])
    member.raw.step({ type: 'MsgHeartbeat', from: '2', to: '1', term: 1, commit: 5, round: 1 })
    expect(member.raw.committed).toBe(0)
    expect(drain(member)).toMatchObject([{ type: 'MsgHeartbeatResp', commit: 0 }])
  })

  test('entries with a gap, a lower term or one beyond the message’s are not appended', () => {
    const entry = (index: number, term: number) => {
      return { index, term, type: 'EntryNormal' as const, data: bytes('') }
    }
    for (const entries of [
      [entry(3, 1)],
      [entry(2, 1), entry(4, 1)],
      [entry(2, 2), entry(3, 1)],
      [entry(2, 3)],
      [entry(2, Number.NaN)],
    ]) {
      const member = memberWith([1])
      member.raw.step(append(2, 1, 1, entries))
      expect(member.raw.status().lastIndex).toBe(1)
    }
  })

  test('a member ignores a term that leaves no room to campaign', () => {
    const member = memberWith([1])
    member.raw.step(append(Number.MAX_SAFE_INTEGER, 1, 1))
    member.raw.step(grant('2', Number.MAX_SAFE_INTEGER))
    expect(member.raw.term).toBe(1)
  })
})
