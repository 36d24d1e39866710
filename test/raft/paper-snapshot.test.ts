/** One test per sentence of Raft §7, and what follows from it for the shell around the core. */

import { describe, expect, test } from 'vitest'
import { AssertionError } from '../../src/base/assert.ts'
import type { ConfState, Message, MsgSnap } from '../../src/raft/types.ts'
import { accepted, append, become, drain, entry, memberWith } from './paper-member.ts'
import { termsOf, voteRequest } from './paper-member.ts'
import { bytes } from '../support/bytes.ts'
import { confStateOf, type Member } from './support/member.ts'

const three = confStateOf(['1', '2', '3'])

function snapshot(term: number, index: number, logTerm: number, confState = three): MsgSnap {
  return {
    type: 'MsgSnap',
    from: '2',
    to: '1',
    term,
    snapshot: { index, term: logTerm, confState },
  }
}

/** Steps it with the state, as the program does when all of it has come. */
function offer(member: Member, message: MsgSnap): void {
  member.stage({ ...member.state, ...message.snapshot })
  member.raw.step(message)
}

/** Leads 1..3 in term 2, everything applied and compacted but the last `keep` entries. */
function compactedLeader(keep = 0): Member {
  const member = memberWith([1, 1, 1], 3, {}, 3)
  become('leader', member)
  member.raw.step(accepted('2', 2, 4))
  drain(member)
  member.checkpoint(keep)
  return member
}

/** 3 answers that it has nothing beyond `hint`. */
function rejectedAt(index: number, hint = 0): Message {
  const answer = { type: 'MsgAppResp', from: '3', to: '1', term: 2 } as const
  return { ...answer, index, reject: true, rejectHint: hint, logTerm: hint === 0 ? 0 : 1 }
}

function beat(commit: number, installing = false): Message {
  const head = { type: 'MsgHeartbeatResp', from: '3', to: '1', term: 2, round: 0 } as const
  return { ...head, commit, installing }
}

/** Returns a leader that has started to send a snapshot to member 3. */
function sendingLeader(): Member {
  const member = compactedLeader()
  member.raw.step(rejectedAt(3))
  drain(member)
  return member
}

function stateOf(member: Member): string | undefined {
  return member.raw.status().progress.get('3')?.state
}

describe('a leader that has discarded the next entry to send (§7)', () => {
  test('a leader requests one snapshot for a follower that needs compacted entries', () => {
    const member = compactedLeader()
    member.raw.step(rejectedAt(3))
    expect(member.raw.ready().snapshotsToSend).toEqual(['3'])
    expect(stateOf(member)).toBe('StateSnapshot')
    for (let tick = 0; tick < 200; tick++) {
      member.raw.tick()
      member.raw.step(beat(0))
      expect(member.raw.ready().snapshotsToSend).toEqual([])
    }
    member.raw.propose(bytes('x'))
    expect(drain(member).filter(({ type, to }) => type === 'MsgApp' && to === '3')).toEqual([])
  })

  test('a leader sends no snapshot to a follower that has not responded in this term', () => {
    const member = compactedLeader()
    for (let tick = 0; tick < 5; tick++) {
      member.raw.tick()
      expect(member.raw.ready().snapshotsToSend).toEqual([])
    }
  })

  test('a leader sends entries instead of a snapshot while it still has them', () => {
    const member = compactedLeader(2)
    member.raw.step(rejectedAt(3, 2))
    expect(drain(member)).toMatchObject([{ type: 'MsgApp', to: '3', index: 2, entries: [{}, {}] }])
  })

  test('a leader resumes replication after the snapshot once the follower has it', () => {
    const member = sendingLeader()
    member.raw.reportSnapshot('3', true)
    member.raw.propose(bytes('x'))
    drain(member)
    member.raw.step(accepted('3', 2, 4))
    expect(stateOf(member)).toBe('StateReplicate')
    expect(drain(member)).toMatchObject([{ type: 'MsgApp', to: '3', index: 4, entries: [{}] }])
  })

  test('a leader accepts a snapshot response that arrives before the report', () => {
    const member = sendingLeader()
    member.raw.step(accepted('3', 2, 4))
    expect(stateOf(member)).toBe('StateReplicate')
    member.raw.reportSnapshot('3', true)
    member.raw.reportSnapshot('3', false)
    expect(stateOf(member)).toBe('StateReplicate')
  })

  test('a leader retries a failed snapshot when the follower answers a heartbeat', () => {
    const member = sendingLeader()
    member.raw.reportSnapshot('3', false)
    member.raw.propose(bytes('x'))
    expect(member.raw.ready().snapshotsToSend).toEqual([])
    member.raw.step(beat(0))
    expect(member.raw.ready().snapshotsToSend).toEqual(['3'])
  })

  test('a leader retries a snapshot that is never acknowledged', () => {
    const member = sendingLeader()
    member.raw.reportSnapshot('3', true)
    const due: number[] = []
    for (let tick = 1; tick <= 60; tick++) {
      member.raw.tick()
      member.raw.step(beat(0))
      if (member.raw.ready().snapshotsToSend.length > 0) due.push(tick)
    }
    expect(due).toEqual([50])
  })

  test('a leader waits while the follower reports that it is installing', () => {
    const member = sendingLeader()
    member.raw.reportSnapshot('3', true)
    const due: number[] = []
    for (let tick = 1; tick <= 260; tick++) {
      member.raw.tick()
      member.raw.step(beat(0, tick <= 200))
      if (member.raw.ready().snapshotsToSend.length > 0) due.push(tick)
    }
    expect(due).toEqual([250])
  })

  test('a leader sends no snapshot to a follower that is already installing one', () => {
    const member = compactedLeader()
    member.raw.step(beat(0, true))
    member.raw.step(rejectedAt(3))
    expect(member.raw.ready().snapshotsToSend).toEqual([])
    member.raw.step(beat(0, true))
    expect(member.raw.ready().snapshotsToSend).toEqual([])
    member.raw.step(beat(0))
    expect(member.raw.ready().snapshotsToSend).toEqual(['3'])
  })

  test('a leader probes when a heartbeat response shows that the snapshot was installed', () => {
    const member = sendingLeader()
    member.raw.reportSnapshot('3', true)
    member.raw.step(beat(4))
    expect(member.raw.status().progress.get('3')).toMatchObject({ state: 'StateProbe', match: 0 })
    expect(drain(member)).toMatchObject([{ type: 'MsgApp', to: '3', index: 4, entries: [] }])
    member.raw.step(beat(1000))
    expect(stateOf(member)).toBe('StateProbe')
  })

  test('a leader sends a second snapshot if the log was compacted beyond the first', () => {
    const member = sendingLeader()
    for (const data of ['x', 'y']) member.raw.propose(bytes(data))
    drain(member)
    member.raw.step(accepted('2', 2, 6))
    drain(member)
    member.checkpoint()
    member.raw.step(accepted('3', 2, 4))
    expect(stateOf(member)).toBe('StateSnapshot')
    expect(member.raw.ready().snapshotsToSend).toEqual([])
    member.raw.reportSnapshot('3', true)
    expect(member.raw.ready().snapshotsToSend).toEqual(['3'])
  })

  test('a leader sends a second snapshot if the response is before its first entry', () => {
    const member = sendingLeader()
    for (const data of ['x', 'y']) member.raw.propose(bytes(data))
    drain(member)
    member.raw.step(accepted('2', 2, 6))
    drain(member)
    member.checkpoint()
    member.raw.reportSnapshot('3', true)
    expect(member.raw.ready().snapshotsToSend).toEqual([])
    member.raw.step(accepted('3', 2, 4))
    expect(member.raw.ready().snapshotsToSend).toEqual(['3'])
    // Nothing has answered the second one yet.
    member.raw.reportSnapshot('3', true)
    expect(member.raw.ready().snapshotsToSend).toEqual([])
  })

  test('a leader does not mistake a late or impossible response for that to the snapshot', () => {
    const member = compactedLeader()
    member.raw.step(rejectedAt(3, 2))
    member.raw.step(accepted('3', 2, 2))
    drain(member)
    member.raw.reportSnapshot('3', true)
    expect(stateOf(member)).toBe('StateSnapshot')
    member.raw.step(accepted('3', 2, 2))
    member.raw.step(beat(1000))
    expect(stateOf(member)).toBe('StateSnapshot')
    expect(member.raw.ready().snapshotsToSend).toEqual([])
  })

  test('a leader sends no second snapshot because entries were in flight before the first', () => {
    const member = sendingLeader()
    member.raw.step(accepted('3', 2, 1))
    member.raw.reportSnapshot('3', true)
    expect(member.raw.ready().snapshotsToSend).toEqual([])
    member.raw.step(accepted('3', 2, 2))
    expect(member.raw.ready().snapshotsToSend).toEqual([])
  })

  test('a leader lists a due snapshot once, even if it starts over before the next Ready', () => {
    const member = compactedLeader()
    member.raw.step(rejectedAt(3))
    member.raw.ready()
    member.raw.reportSnapshot('3', false)
    member.raw.step(beat(0))
    member.raw.reportSnapshot('3', false)
    member.raw.step(beat(0))
    expect(member.raw.ready().snapshotsToSend).toEqual(['3'])
  })

  test('a leader sends no snapshot to a follower that went silent', () => {
    const member = memberWith([1, 1, 1], 3, { checkQuorum: true }, 3)
    become('leader', member)
    for (const id of ['2', '3']) member.raw.step(accepted(id, 2, 4))
    drain(member)
    member.raw.propose(bytes('x'))
    drain(member)
    member.raw.step(accepted('2', 2, 5))
    drain(member)
    member.checkpoint()
    for (let tick = 0; tick < 20; tick++) {
      member.raw.tick()
      member.raw.step({ ...beat(5), from: '2' })
    }
    drain(member)
    member.raw.reportUnreachable('3')
    member.raw.propose(bytes('y'))
    expect(member.raw.ready().snapshotsToSend).toEqual([])
    member.raw.step(beat(4))
    expect(member.raw.ready().snapshotsToSend).toEqual(['3'])
  })

  test('a leader drops the due snapshot of a removed member', () => {
    const member = compactedLeader()
    member.raw.step(rejectedAt(3))
    member.raw.applyConfChange({ type: 'remove', id: '3' })
    expect(member.raw.ready().snapshotsToSend).toEqual([])
    member.raw.reportSnapshot('3', false)
  })

  test('a former leader has no snapshots due', () => {
    const member = compactedLeader()
    member.raw.step(rejectedAt(3))
    member.raw.step(append(9, 4, 2))
    expect(member.raw.ready().snapshotsToSend).toEqual([])
    member.raw.reportSnapshot('3', true)
  })
})

describe('a follower that is sent a snapshot (§7)', () => {
  test('a follower replies to a snapshot of an older term without installing it', () => {
    const member = memberWith([1, 3])
    offer(member, snapshot(2, 9, 2))
    expect(member.raw.pendingSnapshot).toBeUndefined()
    expect(member.raw.ready().snapshot).toBeUndefined()
  })

  test('a follower discards the log that a snapshot supersedes', () => {
    const member = memberWith([1, 1, 1])
    offer(member, snapshot(5, 9, 4, confStateOf(['1', '2'], ['7'])))
    expect(member.raw.pendingSnapshot).toMatchObject({ index: 9, term: 4 })
    drain(member)
    expect(member.raw.ready().snapshot).toBeUndefined()
    member.finishInstall()
    expect(member.raw.pendingSnapshot).toBeUndefined()
    expect(member.raw.status()).toMatchObject({
      commit: 9,
      applied: 9,
      firstIndex: 10,
      lastIndex: 9,
      durable: 9,
      term: 5,
      leader: '2',
      voters: ['1', '2'],
      learners: ['7'],
    })
    expect(drain(member)).toMatchObject([{ type: 'MsgAppResp', to: '2', term: 5, index: 9 }])
    member.raw.step(append(5, 9, 4, [entry(10, 5)], 10))
    drain(member)
    expect(member.raw.status()).toMatchObject({ commit: 10, applied: 10 })
  })

  test('a follower keeps later entries if the snapshot covers a prefix of its log', () => {
    const member = memberWith([1, 1, 2, 2])
    offer(member, snapshot(3, 3, 2))
    expect(member.raw.pendingSnapshot).toBeUndefined()
    expect(termsOf(member)).toEqual([1, 1, 2, 2])
    expect(member.raw.committed).toBe(3)
    expect(drain(member)).toMatchObject([{ type: 'MsgAppResp', index: 3 }])
  })

  test('a follower installs a snapshot that conflicts with its log, however long the log is', () => {
    const member = memberWith([1, 1, 2, 2])
    offer(member, snapshot(4, 3, 3))
    expect(member.raw.pendingSnapshot).toMatchObject({ index: 3, term: 3 })
    drain(member)
    member.finishInstall()
    expect(member.raw.status()).toMatchObject({ lastIndex: 3, commit: 3 })
  })

  test('a follower answers an outdated snapshot with its commit index', () => {
    const member = memberWith([1, 1, 1], 3, {}, 3)
    offer(member, snapshot(1, 2, 1))
    expect(member.raw.pendingSnapshot).toBeUndefined()
    expect(drain(member)).toMatchObject([{ type: 'MsgAppResp', index: 3 }])
  })

  test.each<[string, ConfState]>([
    ['of a cluster without it', confStateOf(['2', '3'])],
    ['without any voter', confStateOf([], ['1'])],
    ['whose configuration contradicts itself', { ...three, learners: ['1'] }],
  ])('a follower ignores a snapshot %s', (_, confState) => {
    const member = memberWith([1])
    offer(member, snapshot(1, 9, 1, confState))
    expect(member.raw.pendingSnapshot).toBeUndefined()
  })

  test('a follower ignores a second snapshot until the first is installed (etcd 18055)', () => {
    const member = memberWith([1])
    offer(member, snapshot(1, 9, 1))
    offer(member, snapshot(1, 12, 1))
    expect(member.raw.pendingSnapshot?.index).toBe(9)
    drain(member)
    offer(member, snapshot(1, 13, 1))
    expect(member.raw.pendingSnapshot?.index).toBe(9)
    member.finishInstall()
    offer(member, snapshot(1, 13, 1))
    expect(member.raw.pendingSnapshot?.index).toBe(13)
  })

  test('a follower installs a snapshot only when no append is in flight or due', () => {
    const member = memberWith([1])
    member.raw.step(append(1, 1, 1, [entry(2, 1)]))
    expect(member.takeReady().append).toBeDefined()
    member.raw.step(append(1, 2, 1, [entry(3, 1)]))
    offer(member, snapshot(1, 9, 1))
    expect(member.raw.hasReady()).toBe(false)
    member.finishAppend()
    const second = member.takeReady()
    expect(second.append?.entries).toHaveLength(1)
    expect(second.snapshot).toBeUndefined()
    member.finishAppend()
    const third = member.takeReady()
    expect(third.append).toBeUndefined()
    expect(third.snapshot?.index).toBe(9)
  })

  test('a follower writes its term before it installs a snapshot', () => {
    const member = memberWith([1])
    offer(member, snapshot(7, 9, 6))
    const first = member.takeReady()
    expect(first.append).toEqual({ entries: [], hardState: { term: 7, vote: '', commit: 0 } })
    expect(first.snapshot).toBeUndefined()
    member.finishAppend()
    expect(member.takeReady().snapshot).toBeDefined()
  })

  test('a follower installs a snapshot only after applying the entries already handed out', () => {
    const member = memberWith([1, 1, 1], 3, { maxCommittedBytesPerReady: 1 }, 3)
    const [first] = member.takeReadyUnapplied().committedEntries
    offer(member, snapshot(1, 9, 1))
    const meanwhile = member.takeReady()
    expect(meanwhile.snapshot).toBeUndefined()
    expect(meanwhile.committedEntries).toEqual([])
    expect(member.raw.hasReady()).toBe(false)
    if (first !== undefined) member.apply(first)
    const ready = member.takeReady()
    expect(ready.snapshot?.index).toBe(9)
    expect(ready.committedEntries).toEqual([])
  })

  test('a follower with a pending snapshot answers heartbeats, but neither appends nor campaigns', () => {
    const member = memberWith([1])
    member.raw.step(append(1, 1, 1))
    drain(member)
    offer(member, snapshot(1, 9, 1))
    member.raw.step(append(1, 1, 1, [entry(2, 1)], 2))
    const heartbeat = { type: 'MsgHeartbeat', from: '2', to: '1', term: 1, round: 4 } as const
    member.raw.step({ ...heartbeat, commit: 1 })
    member.raw.step({ type: 'MsgTimeoutNow', from: '2', to: '1', term: 1 })
    member.raw.campaign()
    for (let tick = 0; tick < 50; tick++) member.raw.tick()
    expect(drain(member)).toMatchObject([{ type: 'MsgHeartbeatResp', round: 4, commit: 0 }])
    expect(member.raw.status()).toMatchObject({ role: 'follower', lastIndex: 1, commit: 0 })
  })

  test('a vote given during an install is sent once the snapshot and the vote are durable', () => {
    const member = memberWith([1])
    offer(member, snapshot(1, 9, 1))
    drain(member)
    expect(member.installing).toBeDefined()
    member.raw.step(voteRequest('3', 2, 9, 1))
    const meanwhile = member.takeReady()
    expect(meanwhile.append).toBeUndefined()
    expect(meanwhile.messages).toEqual([])
    expect(member.raw.hasReady()).toBe(false)
    expect(member.raw.status()).toMatchObject({ term: 2, vote: '3' })
    member.finishInstall()
    const ready = member.takeReady()
    expect(ready.append).toEqual({ entries: [], hardState: { term: 2, vote: '3', commit: 9 } })
    expect(ready.messages).toEqual([])
    member.finishAppend()
    expect(drain(member)).toMatchObject([{ type: 'MsgVoteResp', to: '3', reject: false }])
  })

  test('a follower reports the installed snapshot to its current leader', () => {
    const member = memberWith([1])
    offer(member, snapshot(1, 9, 1))
    drain(member)
    member.raw.step({ ...append(2, 9, 1), from: '3' })
    member.finishInstall()
    expect(drain(member)).toMatchObject([{ type: 'MsgAppResp', to: '3', term: 2, index: 9 }])
  })

  test('reads that the leader answers during an install are delivered', () => {
    const member = memberWith([1])
    member.raw.step(append(1, 1, 1))
    drain(member)
    member.raw.readIndex('r')
    const [request] = drain(member)
    offer(member, snapshot(1, 9, 1))
    const context = request?.type === 'MsgReadIndex' ? request.context : ''
    const answer = { type: 'MsgReadIndexResp', from: '2', to: '1', term: 1 } as const
    member.raw.step({ ...answer, index: 9, context })
    expect(member.raw.ready().readStates).toEqual([{ index: 9, context: 'r' }])
  })

  test('snapshotInstalled() throws if no snapshot was handed out', () => {
    const member = memberWith([1])
    expect(() => member.raw.snapshotInstalled()).toThrow(AssertionError)
    offer(member, snapshot(1, 9, 1))
    expect(() => member.raw.snapshotInstalled()).toThrow(AssertionError)
  })

  test('a crash during an install restarts with the old log or an empty one', () => {
    const member = memberWith([1, 1, 1])
    offer(member, snapshot(5, 9, 4))
    drain(member)
    member.switchState()
    member.restart()
    expect(member.raw.status()).toMatchObject({ term: 5, commit: 9, applied: 9, lastIndex: 9 })
  })
})
