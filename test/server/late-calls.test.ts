/** Calls whose proposals reach the leader after later calls have taken effect. */

import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import type { Message } from '../../src/raft/types.ts'
import { addMember, contents, grant, put, removeMember } from './support/client.ts'
import { turns } from './support/doubles.ts'
import { Call, Caller, follow } from './support/recipe-bench.ts'
import { bytes, k, putRequest } from './support/requests.ts'
import { createdAt } from '../../src/server/services/recipes/key-requests.ts'
import { fakeTimers, TestCluster, type TestMember } from './support/test-cluster.ts'

fakeTimers()

let cluster: TestCluster
let leader: TestMember
let slow: TestMember

async function start(size: number): Promise<void> {
  cluster = await TestCluster.start({ size })
  leader = await cluster.leader()
  slow = (await cluster.followers())[0]!
}

afterEach(async () => {
  cluster.heal()
  await cluster.stop()
})

/** Delays the proposals that `slow` forwards, until the returned function is called. */
function delayProposals(): () => Promise<void> {
  const delayed: Message[] = []
  leader.onMessage = (message) =>
    message.type === 'MsgProp' ? void delayed.push(message) : message
  return async () => {
    expect(delayed).not.toEqual([])
    leader.onMessage = (message) => message
    slow.transport?.send(delayed)
    await cluster.advance(300)
  }
}

async function begin(member: TestMember, method: string, request: object): Promise<Call<object>> {
  const caller = new Caller()
  const call = new Call(caller, member.test.call<object>(method, request, caller))
  await cluster.advance(20)
  return call
}

async function abandon({ caller }: Call<object>): Promise<void> {
  caller.goAway()
  await cluster.advance(20)
}

const keys = (): Promise<string[]> => cluster.run(contents(leader))

describe.each([
  ['/v3lockpb.Lock/Lock', '/v3lockpb.Lock/Unlock'],
  ['/v3electionpb.Election/Campaign', '/v3electionpb.Election/Resign'],
])('%s', (enterMethod, releaseMethod) => {
  const enter = (member: TestMember, lease: bigint): Promise<Call<object>> =>
    begin(member, enterMethod, { name: k('q'), lease, value: bytes('') })
  const release = (member: TestMember, held: Call<object>): Promise<Call<object>> =>
    begin(member, releaseMethod, held.response)

  beforeEach(async () => {
    await start(3)
    for (const lease of [1, 2]) await cluster.run(grant(leader, lease, 1000))
  })

  test('a call that times out does not delete the key of its repetition', async () => {
    const deliver = delayProposals()
    const first = await enter(slow, 1n)
    await enter(leader, 1n)
    expect(await cluster.run(first.answered)).toMatch(/timed out/)
    await deliver()
    expect(await keys()).toEqual(['q/1='])
  })

  test('a key that is created after its call has timed out is deleted', async () => {
    const deliver = delayProposals()
    await cluster.run((await enter(slow, 1n)).answered)
    await deliver()
    expect(await keys()).toEqual([])
    expect(await cluster.run(put(leader, 'k'))).toMatchObject({ header: { revision: 4 } })
  })

  test('a late write does not take the place from a later call', async () => {
    await enter(leader, 1n)
    await enter(leader, 2n)
    const deliver = delayProposals()
    await abandon(await enter(slow, 2n))
    const last = await enter(leader, 2n)
    await deliver()
    expect(last.outcome).toBeUndefined()
    expect(await keys()).toEqual(['q/1=', 'q/2='])
  })

  test.each(['before', 'after'])(
    'a late clean-up spares a holder that called %s the abandoned call',
    async (order) => {
      const holder = await enter(leader, 1n)
      const earlier = order === 'before' ? await enter(leader, 2n) : undefined
      const abandoned = await enter(slow, 2n)
      const deliver = delayProposals()
      await abandon(abandoned)
      const waiter = earlier ?? (await enter(leader, 2n))
      await release(leader, holder)
      expect(await cluster.run(waiter.answered)).toHaveProperty('header')
      await deliver()
      expect(await keys()).toEqual(['q/2='])
    },
  )

  test('an abandoned release does not end a later hold', async () => {
    const held = await enter(slow, 1n)
    const deliver = delayProposals()
    await abandon(await release(slow, held))
    await enter(leader, 1n)
    await deliver()
    expect(await keys()).toEqual(['q/1='])
  })

  test('a member that has not yet seen the key releases it', async () => {
    slow.onMessage = (message) => (message.type === 'MsgApp' ? undefined : message)
    const released = await release(slow, await enter(leader, 1n))
    slow.onMessage = (message) => message
    expect(await cluster.run(released.answered)).toHaveProperty('header')
    expect(await keys()).toEqual([])
  })
})

test('a member that is cut off does not answer a transaction of compares alone', async () => {
  await start(3)
  const txn = { compare: [createdAt(k('k'), 0)], success: [], failure: [] }
  expect(await cluster.run(slow.test.call('KV.Txn', txn))).toMatchObject({ succeeded: true })
  cluster.isolate(slow)
  await cluster.run(put(leader, 'k'))
  expect(await cluster.refusal(slow.test.call('KV.Txn', txn))).toMatch(/timed out/)
  expect(await cluster.refusal(slow.test.call('KV.Txn', { ...txn, compare: [] }))).toBe('answered')
})

test.each([
  [0, ['awaited=v']],
  [1000, ['awaited=v']],
  [2000, ['awaited=v', 'ended=']],
])('%i ms after a pause, an open and an ended connection write %j', async (ms, written) => {
  await start(3)
  cluster.clock.advance(700)
  await cluster.advance(ms)
  const input = { readableEnded: false, once: vi.fn(), off: vi.fn() }
  const request = putRequest({ key: k('ended') })
  follow(slow.test.call('KV.Put', request, Object.assign(new Caller(), { input })))
  const awaited = put(slow, 'awaited', 'v')
  await turns(1)
  input.readableEnded = true
  await cluster.run(awaited)
  expect(await keys()).toEqual(written)
})

test('three voters accept only two of three parallel additions', async () => {
  await start(3)
  await cluster.advance(5200)
  const calls = cluster.members.map((member, i) =>
    follow(addMember(member, `http://p:${4 + i}`, false)),
  )
  const outcomes = await cluster.run(Promise.all(calls.map(({ answered }) => answered)))
  expect(outcomes.filter((one) => typeof one === 'string')).toEqual([
    expect.stringContaining('not enough started members'),
  ])
  await cluster.run(put(leader, 'k'))
})

test('a removal that arrives after another one is checked again', async () => {
  await start(4)
  await cluster.advance(5200)
  const [, dead, other] = await cluster.followers()
  dead!.crash()
  await cluster.advance(100)
  const deliver = delayProposals()
  const late = follow(removeMember(slow, slow.id))
  await cluster.run(removeMember(leader, other!.id))
  await deliver()
  expect(late.outcome).toMatch(/unhealthy cluster/)
  await cluster.run(put(leader, 'k'))
})
