/**
 * One test per sentence of Ongaro's thesis, "Consensus: Bridging Theory and Practice", that goes
 * beyond the Raft paper and applies to a member, named with its section.
 */

import { describe, expect, test } from 'vitest'
import type { MemberId, Message } from '../../src/raft/types.ts'
import { accepted, append, become, drain, grant } from './paper-member.ts'
import { memberWith, voteRequest } from './paper-member.ts'
import { bytes } from '../support/bytes.ts'
import { confStateOf, Disk, encodeConfChange, Member } from './support/member.ts'
import { text, type Options } from './support/member.ts'
import { Network } from './support/network.ts'

/**
 * A member that leads 1..3, its first entry committed, and the configuration 1 2 3 and learner 4.
 */
function leader(options: Options = {}, learners: MemberId[] = []): Member {
  const disk = new Disk()
  disk.confState = confStateOf(['1', '2', '3'], learners)
  const member = new Member('1', disk, options)
  member.raw.campaign()
  drain(member)
  member.raw.step(grant('2', 1))
  drain(member)
  member.raw.step(accepted('2', 1, 1))
  drain(member)
  return member
}

const preVote = { type: 'MsgPreVote', from: '2', to: '1', transfer: false } as const

describe('leadership transfer (thesis §3.10)', () => {
  const timeoutNow = { type: 'MsgTimeoutNow', from: '2', to: '1' } as const

  test('the leader refuses new proposals during a transfer', () => {
    const { raw } = leader()
    raw.propose(bytes('x'))
    expect(raw.transferLeadership('2')).toEqual({ ok: true })
    expect(raw.propose(bytes('y'))).toEqual({ ok: false, error: 'transferring' })
    expect(raw.proposeConfChange(encodeConfChange('remove', '3'))).toMatchObject({
      error: 'transferring',
    })
    expect(raw.status().leadTransferee).toBe('2')
  })

  test('the leader forwards proposals to the target only after telling it to campaign', () => {
    const member = leader()
    member.raw.transferLeadership('2')
    expect(member.raw.proposalTarget).toBe('2')
    const { forwardId = 0 } = member.raw.propose(bytes('x')) as { forwardId?: number }
    expect(drain(member)).toMatchObject([
      { type: 'MsgTimeoutNow', to: '2' },
      { type: 'MsgProp', to: '2', forwardId },
    ])
    member.raw.transferLeadership('3', true)
    member.raw.transferLeadership('2')
    for (let tick = 0; tick < 10; tick++) member.raw.tick()
    expect(member.raw.proposalTarget).toBe('1')
  })

  test('the transfer target includes early proposals in its first write as leader', () => {
    const member = memberWith([1], 3)
    member.raw.step(append(1, 1, 1))
    drain(member)
    const early = { type: 'MsgProp', to: '1', term: 0 } as const
    const entries = [{ type: 'EntryNormal', data: bytes('x') }] as const
    member.raw.step({ ...early, from: '2', forwardId: 7, entries: [...entries] })
    member.raw.step({ ...timeoutNow, term: 1 })
    member.raw.step({ ...early, from: '3', forwardId: 8, entries: [...entries] })
    expect(drain(member).map(({ type }) => type)).toEqual(['MsgVote', 'MsgVote'])
    member.raw.step(grant('3', 2))
    expect(member.raw.ready().append?.entries).toMatchObject([
      { index: 2, term: 2 },
      { index: 3, data: bytes('x') },
      { index: 4, data: bytes('x') },
    ])
  })

  test('the transfer target holds an early proposal for one tick, then refuses and drops it', () => {
    const member = memberWith([1], 3)
    member.raw.step(append(1, 1, 1))
    member.raw.step({ ...timeoutNow, term: 1 })
    drain(member)
    const entries = [{ type: 'EntryNormal', data: bytes('x') }] as const
    const early = { type: 'MsgProp', from: '3', to: '1', term: 0, forwardId: 7 } as const
    member.raw.step({ ...early, entries: [...entries] })
    member.raw.tick()
    expect(drain(member)).toEqual([])
    member.raw.tick()
    expect(drain(member)).toMatchObject([{ type: 'MsgPropRefused', to: '3', forwardId: 7 }])
    member.raw.step(grant('3', 2))
    expect(member.raw.ready().append?.entries).toMatchObject([{ index: 2, term: 2 }])
  })

  test('a voter proposes to the target as soon as it has voted for it', () => {
    const member = memberWith([1], 3)
    member.raw.step(append(1, 1, 1))
    drain(member)
    const vote = { type: 'MsgVote', to: '1', from: '3', term: 2, index: 1, logTerm: 1 } as const
    member.raw.step({ ...vote, transfer: true })
    expect(member.raw.leader).toBe('')
    expect(member.raw.propose(bytes('x')).ok).toBe(true)
    expect(drain(member)).toContainEqual(expect.objectContaining({ type: 'MsgProp', to: '3' }))
  })

  test('the leader catches the target up before it tells it to campaign', () => {
    const member = leader()
    member.raw.propose(bytes('x'))
    member.raw.transferLeadership('2')
    expect(drain(member).map(({ type }) => type)).not.toContain('MsgTimeoutNow')
    member.raw.step(accepted('3', 1, 2))
    expect(drain(member).map(({ type }) => type)).not.toContain('MsgTimeoutNow')
    member.raw.step(accepted('2', 1, 2))
    expect(drain(member)).toContainEqual({ type: 'MsgTimeoutNow', from: '1', to: '2', term: 1 })
  })

  test('a target whose log matches is told to campaign at once', () => {
    const member = leader()
    member.raw.transferLeadership('2')
    expect(drain(member)).toContainEqual({ type: 'MsgTimeoutNow', from: '1', to: '2', term: 1 })
  })

  test('the transfer target starts an election at once, without a pre-vote', () => {
    const member = memberWith([1], 3, { preVote: true, checkQuorum: true })
    member.raw.step(append(1, 1, 1))
    drain(member)
    member.raw.step({ ...timeoutNow, term: 1 })
    expect(member.raw.status()).toMatchObject({ role: 'candidate', term: 2, vote: '1' })
    expect(drain(member)).toMatchObject([
      { type: 'MsgVote', to: '2', term: 2, transfer: true },
      { type: 'MsgVote', to: '3', term: 2, transfer: true },
    ])
  })

  test('MsgTimeoutNow is ignored from an old term, from a follower, or by a learner', () => {
    const member = memberWith([1], 3)
    member.raw.step(append(2, 1, 1))
    member.raw.step({ ...timeoutNow, term: 1 })
    member.raw.step({ ...timeoutNow, from: '3', term: 2 })
    expect(member.raw.status()).toMatchObject({ role: 'follower', term: 2 })
    const disk = new Disk()
    disk.confState = confStateOf(['2', '3'], ['1'])
    const learner = new Member('1', disk)
    learner.raw.step({ ...timeoutNow, term: 1 })
    expect(learner.raw.status()).toMatchObject({ role: 'follower', term: 1 })
    const stranger = new Member('1', new Disk())
    stranger.raw.step({ ...timeoutNow, term: 1 })
    expect(stranger.raw.status()).toMatchObject({ role: 'follower', term: 1 })
  })

  test('the leader resumes if a transfer does not complete within an election timeout', () => {
    const member = leader()
    member.raw.transferLeadership('2')
    for (let tick = 0; tick < 9; tick++) member.raw.tick()
    expect(member.raw.propose(bytes('x'))).not.toHaveProperty('index')
    member.raw.tick()
    expect(member.raw.status()).toMatchObject({ role: 'leader', leadTransferee: '' })
    expect(member.raw.propose(bytes('x'))).toMatchObject({ ok: true, index: 2 })
  })

  test('repeating the target does not extend a transfer, but a new target restarts it', () => {
    const { raw } = leader()
    raw.transferLeadership('2')
    for (let tick = 0; tick < 9; tick++) raw.tick()
    raw.transferLeadership('2')
    raw.tick()
    expect(raw.status().leadTransferee).toBe('')
    raw.transferLeadership('2')
    for (let tick = 0; tick < 9; tick++) raw.tick()
    raw.transferLeadership('3')
    for (let tick = 0; tick < 9; tick++) raw.tick()
    expect(raw.status().leadTransferee).toBe('3')
    raw.tick()
    expect(raw.status().leadTransferee).toBe('')
  })

  test('a transfer to any voter picks only the first voter that catches up', () => {
    const asked = (member: Member): string[] =>
      drain(member).flatMap(({ type, to }) => (type === 'MsgTimeoutNow' ? [to] : []))
    const member = leader({}, ['4'])
    member.raw.propose(bytes('x'))
    member.raw.transferLeadership('2', true)
    member.raw.step(accepted('4', 1, 2))
    expect(asked(member)).toEqual([])
    member.raw.step(accepted('3', 1, 2))
    expect(asked(member)).toEqual(['3'])
    expect(member.raw.status().leadTransferee).toBe('3')
    member.raw.step(accepted('2', 1, 2))
    expect(asked(member)).toEqual([])
  })

  test('a transfer to a specific member overrides a transfer to any voter', () => {
    const member = leader()
    member.raw.propose(bytes('x'))
    member.raw.transferLeadership('2', true)
    member.raw.transferLeadership('2')
    member.raw.step(accepted('3', 1, 2))
    expect(member.raw.status().leadTransferee).toBe('2')
  })

  test('only another voter can be the target, and only a leader hands over', () => {
    const { raw } = leader({}, ['4'])
    expect(raw.transferLeadership('1')).toEqual({ ok: false, error: 'self' })
    expect(raw.transferLeadership('4')).toEqual({ ok: false, error: 'not-voter' })
    expect(raw.transferLeadership('9')).toEqual({ ok: false, error: 'not-voter' })
    const follower = memberWith([1])
    expect(follower.raw.transferLeadership('2')).toEqual({ ok: false, error: 'not-leader' })
  })

  test('losing leadership ends the transfer', () => {
    const { raw } = leader()
    raw.transferLeadership('2')
    raw.step(append(5, 1, 1))
    expect(raw.status()).toMatchObject({ role: 'follower', leadTransferee: '' })
  })
})

describe('membership (thesis §4)', () => {
  test('a member that is not a voter never campaigns', () => {
    const disk = new Disk()
    const member = new Member('1', disk)
    for (let tick = 0; tick < 50; tick++) member.raw.tick()
    member.raw.campaign()
    expect(member.raw.status().role).toBe('follower')
  })

  test('a configuration is in force once its entry is applied, and one at a time (§4.1)', () => {
    const network = Network.of(3)
    network.elect('1')
    const leader = network.member('1')
    expect(leader.raw.proposeConfChange(encodeConfChange('remove', '3')).ok).toBe(true)
    expect(leader.raw.status().voters).toEqual(['1', '2', '3'])
    const second = leader.raw.proposeConfChange(encodeConfChange('remove', '2'))
    expect(second).toEqual({ ok: false, error: 'pending-conf-change' })
    network.run()
    expect(leader.raw.status().voters).toEqual(['1', '2'])
    expect(leader.raw.proposeConfChange(encodeConfChange('add-voter', '4')).ok).toBe(true)
  })

  test('a leader refuses membership changes until an entry of its term is committed', () => {
    const member = memberWith([1])
    become('leader', member)
    const data = encodeConfChange('add-voter', '4')
    expect(member.raw.proposeConfChange(data)).toEqual({
      ok: false,
      error: 'pending-conf-change',
    })
    member.raw.step(accepted('2', 2, 2))
    drain(member)
    expect(member.raw.proposeConfChange(data)).toEqual({ ok: true, index: 3 })
  })

  test('a new voter is brought up to date from the first entry', () => {
    const network = Network.of(1)
    network.elect('1')
    network.members.set('2', new Member('2', new Disk()))
    network.member('1').raw.proposeConfChange(encodeConfChange('add-voter', '2'))
    network.run()
    network.member('1').raw.propose(bytes('x'))
    network.run()
    expect(
      network
        .member('2')
        .applied.map(({ data }) => text(data))
        .at(-1),
    ).toBe('x')
  })

  test('a learner gets entries but does not count toward commits (§4.2.1)', () => {
    const member = leader({}, ['4'])
    member.raw.step(accepted('4', 1, 1))
    member.raw.propose(bytes('x'))
    expect(drain(member).map(({ type, to }) => [type, to])).toContainEqual(['MsgApp', '4'])
    member.raw.step(accepted('4', 1, 2))
    expect(member.raw.committed).toBe(1)
    expect(member.raw.status().progress.get('4')).toMatchObject({ match: 2, isLearner: true })
    member.raw.step(accepted('3', 1, 2))
    expect(member.raw.committed).toBe(2)
  })

  test('nobody asks a learner for its vote, and its vote does not count (§4.2.1)', () => {
    const disk = new Disk()
    disk.confState = confStateOf(['1', '2', '3'], ['4'])
    const member = new Member('1', disk)
    member.raw.campaign()
    expect(drain(member).map(({ to }) => to)).toEqual(['2', '3'])
    member.raw.step(grant('4', 1))
    expect(member.raw.status().role).toBe('candidate')
  })

  test('a learner confirms no read and keeps no leader in office (§4.2.1, §6.2)', () => {
    const member = leader({ checkQuorum: true }, ['4'])
    member.raw.readIndex('r')
    drain(member)
    const head = { type: 'MsgHeartbeatResp', from: '4', to: '1', term: 1 } as const
    const answer = { ...head, commit: 0, installing: false }
    member.raw.step({ ...answer, round: 1 })
    expect(member.raw.ready().readStates).toEqual([])
    for (let tick = 0; tick < 20; tick++) {
      member.raw.tick()
      member.raw.step({ ...answer, round: 1 })
    }
    expect(member.raw.status().role).toBe('follower')
  })

  test('a learner votes when it is asked, and never campaigns (etcd PR 10998)', () => {
    const disk = new Disk()
    disk.confState = confStateOf(['2', '3'], ['1'])
    const member = new Member('1', disk)
    for (let tick = 0; tick < 50; tick++) member.raw.tick()
    member.raw.campaign()
    expect(drain(member)).toEqual([])
    member.raw.step(voteRequest('2', 1, 1, 1))
    expect(drain(member)).toMatchObject([{ type: 'MsgVoteResp', to: '2', reject: false }])
  })

  test('a leader that is removed leads on without counting itself (§4.2.2)', () => {
    const member = leader()
    member.raw.proposeConfChange(encodeConfChange('remove', '1'))
    drain(member)
    member.raw.step(accepted('2', 1, 2))
    drain(member)
    expect(member.raw.status()).toMatchObject({ role: 'leader', voters: ['2', '3'] })
    expect(member.raw.propose(bytes('x'))).toEqual({ ok: false, error: 'removed' })
    const head = { type: 'MsgHeartbeatResp', to: '1', term: 1, round: 0 } as const
    const answer = { ...head, commit: 2, installing: false }
    member.raw.step({ ...answer, from: '2' })
    expect(member.raw.status().role).toBe('leader')
    member.raw.step({ ...answer, from: '3' })
    expect(member.raw.status().role).toBe('follower')
  })

  test('a membership change is applied only once its commit is durable', () => {
    const disk = new Disk()
    disk.confState = confStateOf(['1', '2'])
    const member = new Member('1', disk)
    member.raw.campaign()
    drain(member)
    member.raw.step(grant('2', 1))
    drain(member)
    member.raw.step(accepted('2', 1, 1))
    drain(member)
    member.raw.proposeConfChange(encodeConfChange('remove', '2'))
    drain(member)
    member.raw.step(accepted('2', 1, 2))
    expect(member.takeReady().committedEntries).toEqual([])
    expect(member.raw.status().voters).toEqual(['1', '2'])
    member.finishAppend()
    expect(member.takeReady().committedEntries).toMatchObject([{ index: 2 }])
    member.restart()
    drain(member)
    member.raw.campaign()
    drain(member)
    expect(member.raw.status()).toMatchObject({ role: 'leader', voters: ['1'] })
  })

  test('a follower votes in a transfer even though it hears its leader (§4.2.3)', () => {
    const member = memberWith([1], 3, { checkQuorum: true })
    member.raw.step(append(1, 1, 1))
    drain(member)
    member.raw.step({ ...voteRequest('3', 2, 1, 1), transfer: true } as Message)
    expect(drain(member)).toMatchObject([{ type: 'MsgVoteResp', term: 2, reject: false }])
  })

  test('a follower that hears its leader ignores candidates (§4.2.3)', () => {
    const member = memberWith([1], 3, { checkQuorum: true })
    member.raw.step(append(1, 1, 1))
    drain(member)
    member.raw.step(voteRequest('3', 9, 9, 9))
    expect(member.raw.term).toBe(1)
    expect(drain(member)).toEqual([])
    for (let tick = 0; tick < 10; tick++) member.raw.tick()
    drain(member)
    member.raw.step(voteRequest('3', 9, 9, 9))
    expect(drain(member)).toMatchObject([{ type: 'MsgVoteResp', reject: false }])
  })
})

describe('pre-votes (thesis §9.6)', () => {
  test('a pre-candidate keeps its term and vote until a majority would vote for it', () => {
    const member = memberWith([1], 3, { preVote: true })
    member.raw.campaign()
    expect(drain(member)).toMatchObject([
      { type: 'MsgPreVote', to: '2', term: 2 },
      { type: 'MsgPreVote', to: '3', term: 2 },
    ])
    expect(member.raw.status()).toMatchObject({ role: 'pre-candidate', term: 1, vote: '' })
    const answer = { reject: false, commit: 0, commitTerm: 0 }
    member.raw.step({ type: 'MsgPreVoteResp', from: '3', to: '1', term: 2, ...answer })
    expect(member.raw.status()).toMatchObject({ role: 'candidate', term: 2, vote: '1' })
  })

  test('a single voter skips the pre-vote', () => {
    const member = memberWith([1], 1, { preVote: true })
    member.raw.campaign()
    expect(member.raw.status()).toMatchObject({ role: 'candidate', term: 2 })
  })

  test('granting a pre-vote changes neither term nor vote', () => {
    const member = memberWith([1], 3, { preVote: true })
    member.raw.step({ ...preVote, term: 5, index: 1, logTerm: 1 })
    expect(drain(member)).toMatchObject([{ type: 'MsgPreVoteResp', term: 5, reject: false }])
    expect(member.raw.status()).toMatchObject({ role: 'follower', term: 1, vote: '' })
  })

  test('votes of an earlier attempt do not count in the next (raft-rs 83)', () => {
    const member = memberWith([1], 5, { preVote: true })
    const granted = { reject: false, commit: 0, commitTerm: 0 }
    const yes = { type: 'MsgPreVoteResp', to: '1', term: 2, ...granted } as const
    member.raw.campaign()
    member.raw.step({ ...yes, from: '2' })
    member.raw.campaign()
    member.raw.step({ ...yes, from: '3' })
    expect(member.raw.status().role).toBe('pre-candidate')
  })

  test('a pre-candidate of a lower term learns the term from the refusal', () => {
    const member = memberWith([1, 5], 3, { preVote: true })
    member.raw.step({ ...preVote, term: 3, index: 9, logTerm: 2 })
    expect(drain(member)).toMatchObject([{ type: 'MsgPreVoteResp', term: 5, reject: true }])
  })

  test('a pre-candidate learns from a rejection that it is now the only voter', () => {
    const disk = new Disk()
    disk.confState = confStateOf(['1', '2'])
    const remove = encodeConfChange('remove', '2')
    const left = { index: 1, term: 1, type: 'EntryConfChange', data: remove } as const
    disk.write({ entries: [left], hardState: { term: 1, vote: '', commit: 0 } })
    const member = new Member('1', disk, { preVote: true })
    member.raw.campaign()
    expect(drain(member)).toMatchObject([{ type: 'MsgPreVote', to: '2', index: 1 }])
    const refusal = { type: 'MsgPreVoteResp', from: '2', to: '1', term: 1, reject: true } as const
    member.raw.step({ ...refusal, commit: 2, commitTerm: 1 })
    member.raw.step({ ...refusal, commit: 1, commitTerm: 9 })
    expect(member.raw.status().commit).toBe(0)
    member.raw.campaign()
    drain(member)
    member.raw.step({ ...refusal, commit: 1, commitTerm: 1 })
    expect(drain(member)).toEqual([])
    expect(member.raw.status()).toMatchObject({ role: 'follower', commit: 1, voters: ['1'] })
    member.raw.campaign()
    drain(member)
    expect(member.raw.status().role).toBe('leader')
  })

  test('a rejected pre-vote carries the commit index of its sender', () => {
    const member = memberWith([1, 1, 2], 3, { preVote: true }, 2)
    member.raw.step({ ...preVote, term: 3, index: 1, logTerm: 1 })
    const told = { reject: true, commit: 2, commitTerm: 1 }
    expect(drain(member)).toMatchObject([{ type: 'MsgPreVoteResp', ...told }])
  })
})
