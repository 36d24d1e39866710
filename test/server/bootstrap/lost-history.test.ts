/** A member checks whether a peer belongs to a cluster that was founded again without it. */

import { expect, test } from 'vitest'
import { Membership } from '../../../src/server/apply/membership.ts'
import { historyCheck } from '../../../src/server/bootstrap/lost-history.ts'

interface Peer {
  /** The round from which it knows that the asker has run. */
  readonly knowsFrom?: number
  readonly hasStarted?: boolean
  readonly isDown?: boolean
  readonly removed?: string[]
  /** Undefined for a release that does not understand the question. */
  readonly foundedMs?: number
}

/** The member `a` checks its peer `b`. Resolves with whether it exits. */
function exits(ownFoundedMs: number, peer: Peer): Promise<boolean> {
  const { knowsFrom = Infinity, hasStarted = true, isDown = false, foundedMs, removed = [] } = peer
  const membersOf = (...haveRun: boolean[]) =>
    ['a', 'b'].map((id, at) => ({
      ...{ id, name: '', peerUrls: [id], isLearner: false },
      clientUrls: haveRun[at] ? ['url'] : [],
    }))
  const state = { members: membersOf(true, true), removed: [], clusterVersion: '3.7.0' }
  let round = 0
  return new Promise((resolve) => {
    const check = historyCheck('a', {
      query: async () => {
        const members = membersOf(round >= knowsFrom, hasStarted)
        return isDown
          ? { ok: false, reason: '' }
          : { ok: true, cluster: { clusterId: 'c', members, removed } }
      },
      ask: async () => (foundedMs === undefined ? undefined : { type: 'founded', foundedMs }),
      pause: async () => void round++,
      publishedIn: () => new Membership('c', { ...state, foundedMs: ownFoundedMs }),
      onLost: () => resolve(true),
    })
    void check('b').then(() => resolve(false))
  })
}

test.for<readonly [number, Peer, boolean]>([
  [1, { foundedMs: 2 }, true],
  [0, { foundedMs: 2 }, true],
  [1, { foundedMs: 1 }, false],
  [1, { foundedMs: 0 }, false],
  [1, {}, false],
  [0, { foundedMs: 2, knowsFrom: 0 }, false],
  [0, { foundedMs: 2, knowsFrom: 3 }, false],
  [1, { foundedMs: 2, hasStarted: false }, false],
  [0, { foundedMs: 2, removed: ['a'] }, false],
  [1, { foundedMs: 2, isDown: true }, false],
])(
  'a member with the founding time %i and the peer %j exits: %s',
  async ([own, peer, expected]) => {
    expect(await exits(own, peer)).toBe(expected)
  },
)
