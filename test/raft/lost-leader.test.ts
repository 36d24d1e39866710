/** Evidence that the leader's process has exited speeds up failover, but deposes no live leader. */

import fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import type { MemberId } from '../../src/raft/types.ts'
import { Network } from './support/network.ts'

const OPTIONS = { preVote: true, checkQuorum: true }

/** Member 1 leads. */
function cluster(count: number, options = OPTIONS): Network {
  const network = Network.of(count, options)
  network.elect('1')
  return network
}

function tell(network: Network, ids: readonly MemberId[], ended = '1'): void {
  for (const id of ids) {
    network.member(id).raw.reportProcessExit(ended)
    network.run()
  }
}

function leaders(network: Network): MemberId[] {
  const all = [...network.members.values()]
  return all.filter(({ raw }) => raw.status().role === 'leader').map(({ id }) => id)
}

const followers = (count: number): string[] =>
  Array.from({ length: count - 1 }, (_, at) => String(at + 2))

test('a leader that resigns lets the others campaign first, but not for ever', () => {
  const network = cluster(3)
  const { raw } = network.member('1')
  raw.resign()
  const roles = new Set<string>()
  for (let tick = 1; tick < 50; tick++) {
    raw.tick()
    roles.add(raw.role)
  }
  expect([...roles]).toEqual(['follower'])
  network.tick('1', 20)
  expect(raw.role).toBe('pre-candidate')
})

describe('a pre-vote that reaches a member whose ticks are late', () => {
  function pass(network: Network, id: MemberId, ticks: number): void {
    network.tick(id, ticks)
    network.run()
  }

  /** Member 2 has timed out and asked, while member 3 has counted only three ticks of silence. */
  function asked(): Network {
    const network = cluster(3)
    network.isolate('1')
    pass(network, '3', 3)
    pass(network, '2', 10)
    return network
  }

  test('gets its answer once that member has not heard the leader for an election timeout', () => {
    const network = asked()
    pass(network, '3', 6)
    expect(network.member('2').raw.role).toBe('pre-candidate')
    pass(network, '3', 1)
    expect(network.member('2').raw.role).toBe('leader')
  })

  test('gets no answer if the leader is heard in between', () => {
    const network = asked()
    network.isolate('2')
    pass(network, '1', 1)
    pass(network, '3', 10)
    expect(network.ofType('MsgPreVoteResp').filter(({ to }) => to === '2')).toEqual([])
  })
})

describe('a leader whose process has ended', () => {
  test('a dead leader is replaced without a tick, in whatever order the others notice', () => {
    const order = fc
      .constantFrom(3, 4, 5)
      .chain((count) =>
        fc.tuple(
          fc.constant(count),
          fc.shuffledSubarray(followers(count), { minLength: count - 1 }),
        ),
      )
    fc.assert(
      fc.property(order, ([count, told]) => {
        const network = cluster(count)
        network.isolate('1')
        tell(network, told)
        expect(leaders(network)).toEqual(['1', '2'])
        expect(network.member('2').raw.term).toBe(network.member('1').raw.term + 1)
      }),
    )
  })

  test('failover takes one more tick for each earlier voter that is also down', () => {
    const network = cluster(5)
    network.loses = ({ from, to }) => [from, to].some((id) => id === '1' || id === '2')
    tell(network, ['3', '4', '5'])
    expect(leaders(network)).toEqual(['1'])
    for (const id of ['3', '4', '5']) network.tick(id, 2)
    network.run()
    expect(leaders(network)).toEqual(['1', '3'])
  })

  test.each([
    ['2', '3'],
    ['3', '2'],
  ])(
    'the successor is a member with the leader’s log, not the first member (%s learns of it before %s)',
    (...told) => {
      const network = cluster(3)
      network.loses = ({ to }) => to === '2'
      network.member('1').raw.propose(Buffer.from('x'))
      network.run()
      network.isolate('1')
      tell(network, told)
      expect(leaders(network)).toEqual(['1', '3'])
    },
  )
})

describe('a live leader', () => {
  test('a live leader stays while only a minority thinks that it is dead', () => {
    const believers = fc
      .constantFrom(3, 4, 5)
      .chain((count) =>
        fc.tuple(
          fc.constant(count),
          fc.shuffledSubarray(followers(count), { maxLength: Math.floor(count / 2) }),
          fc.array(fc.nat(2), { minLength: 6, maxLength: 6 }),
        ),
      )
    fc.assert(
      fc.property(believers, ([count, told, ticks]) => {
        const network = cluster(count)
        const { term } = network.member('1').raw
        tell(network, told)
        for (const [at, id] of [...network.members.keys()].entries()) network.tick(id, ticks[at])
        network.run()
        network.tick('1')
        network.run()
        expect(leaders(network)).toEqual(['1'])
        for (const { raw } of network.members.values()) {
          expect(raw.status()).toMatchObject({ leader: '1', term })
        }
      }),
    )
  })

  test('a follower that hears its leader again does not campaign later', () => {
    const network = cluster(3)
    tell(network, ['3'])
    network.tick('1')
    network.run()
    network.sent.length = 0
    network.tick('3', 9)
    network.run()
    expect(network.ofType('MsgPreVote')).toEqual([])
  })

  test('evidence is ignored if it concerns another member or pre-vote is off', () => {
    const network = cluster(3)
    tell(network, ['1', '3'], '2')
    expect(network.member('3').raw.status().leader).toBe('1')
    const plain = cluster(3, { ...OPTIONS, preVote: false })
    tell(plain, ['2', '3'])
    expect(leaders(plain)).toEqual(['1'])
  })
})
