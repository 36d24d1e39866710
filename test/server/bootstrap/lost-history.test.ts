/** A member checks whether a peer belongs to a cluster that was founded again without it. */

import { expect, test } from 'vitest'
import { Membership } from '../../../src/server/apply/membership.ts'
import { historyCheck } from '../../../src/server/bootstrap/lost-history.ts'

interface Peer {
  /** The round from which it knows that the asker has run. */
  readonly knowsFrom?: number
  readonly hasStarted?: boolean
  readonly isDown?: boolean
  readonly isLearner?: boolean
  readonly removed?: string[]
  /** Undefined if it does not respond to the question. */
  readonly foundedMs?: number
}

type Verdict = 'admits' | 'refuses' | 'exits'

/** The member `0` checks the first of its peers twice, unless it exits. */
async function check(ownFoundedMs: number, ...peers: Peer[]): Promise<Verdict> {
  const membersOf = (hasRun: (at: number) => boolean) =>
    [{}, ...peers].map(({ isLearner = false }: Peer, at) => ({
      ...{ id: `${at}`, name: '', peerUrls: [`${at}`], isLearner },
      clientUrls: hasRun(at) ? ['url'] : [],
    }))
  const state = { members: membersOf(() => true), removed: [], clusterVersion: '3.7.0' }
  const peerAt = (url: string): Peer => peers[Number(url) - 1]!
  const reports: Verdict[] = []
  let round = 0
  const admits = historyCheck('0', {
    query: async (url) => {
      const { knowsFrom = Infinity, hasStarted = true, isDown = false, removed = [] } = peerAt(url)
      const members = membersOf((at) => (at === 0 ? round >= knowsFrom : hasStarted))
      return isDown
        ? { ok: false, reason: '' }
        : { ok: true, cluster: { clusterId: 'c', members, removed } }
    },
    ask: async (url) => {
      const { foundedMs } = peerAt(url)
      return foundedMs === undefined ? undefined : { type: 'founded', foundedMs }
    },
    pause: async () => void round++,
    publishedIn: () => new Membership('c', { ...state, foundedMs: ownFoundedMs }),
    onRefused: () => reports.push('refuses'),
    onLost: () => reports.push('exits'),
  })
  const isAdmitted = await admits('1')
  if (reports[0] !== 'exits') expect(await admits('1')).toBe(isAdmitted)
  expect(reports).toHaveLength(isAdmitted ? 0 : 1)
  return reports[0] ?? 'admits'
}

test.for<readonly [number, Peer, Verdict]>([
  [1, { foundedMs: 2 }, 'exits'],
  [0, { foundedMs: 2 }, 'exits'],
  [1, { foundedMs: 1 }, 'admits'],
  [1, { foundedMs: 0 }, 'admits'],
  [1, {}, 'admits'],
  [0, { foundedMs: 2, knowsFrom: 0 }, 'admits'],
  [0, { foundedMs: 2, knowsFrom: 3 }, 'admits'],
  [1, { foundedMs: 2, hasStarted: false }, 'admits'],
  [0, { foundedMs: 2, removed: ['0'] }, 'admits'],
  [1, { foundedMs: 2, isDown: true }, 'admits'],
])('a member with the founding time %i and the only peer %j: %s', async ([own, peer, expected]) => {
  expect(await check(own, peer)).toBe(expected)
})

test('a member that a majority knows never exits', async () => {
  const other = { foundedMs: 2 }
  expect(await check(0, other, { knowsFrom: 0 })).toBe('admits')
  expect(await check(0, other, { knowsFrom: 3 })).toBe('admits')
  expect(await check(0, { ...other, isLearner: true })).toBe('admits')
  expect(await check(1, other, { knowsFrom: 0 })).toBe('refuses')
})

test.for<Peer[][]>([
  [[{ isDown: true }]],
  [[{ foundedMs: 2 }]],
  [[{ hasStarted: false }]],
  [[{ knowsFrom: 0, isLearner: true }]],
  [[{ knowsFrom: 0 }, { isDown: true }]],
])('the other peers %j are no majority, so the member exits', async ([others]) => {
  expect(await check(1, { foundedMs: 2 }, ...others!)).toBe('exits')
})
