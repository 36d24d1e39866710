/** A starting member asks the others whether they know that it has run. */

import { expect, test } from 'vitest'
import { Membership } from '../../../src/server/apply/membership.ts'
import { isForgotten } from '../../../src/server/bootstrap/lost-history.ts'
import type { ClusterAnswer } from '../../../src/server/bootstrap/origin.ts'

type Reply = 'knows' | 'denies' | 'is new' | 'is foreign' | 'is down' | 'hangs' | 'catches up'

/** Asks as member 0. Each of the others has its number as its id and URL. */
function ask(replies: readonly Reply[]): Promise<boolean> {
  const membersOf = (hasRun: (id: number) => boolean) =>
    Array.from({ length: replies.length + 1 }, (_, id) => ({
      ...{ id: `${id}`, name: '', peerUrls: [`${id}`], isLearner: false },
      clientUrls: hasRun(id) ? ['url'] : [],
    }))
  let pauses = 0
  const query = async (url: string): Promise<ClusterAnswer> => {
    const reply = replies[Number(url) - 1]
    if (reply === 'hangs') return new Promise(() => undefined)
    if (reply === 'is down') return { ok: false, reason: '' }
    const knows = reply === 'knows' || (reply === 'catches up' && pauses === 3)
    const members = membersOf((id) => (id === 0 ? knows : reply !== 'is new'))
    return { ok: true, cluster: { clusterId: reply === 'is foreign' ? 'other' : 'own', members } }
  }
  const own = { members: membersOf(() => true), removed: [], clusterVersion: '' }
  return isForgotten('0', new Membership('own', own), { query, pause: async () => void pauses++ })
}

test.for<readonly [readonly Reply[], boolean]>([
  [['denies', 'denies'], true],
  [['denies', 'denies', 'denies', 'knows'], true],
  [[], false],
  [['denies'], false],
  [['denies', 'knows'], false],
  [['denies', 'is down'], false],
  [['denies', 'is new'], false],
  [['denies', 'is foreign'], false],
  [['denies', 'catches up'], false],
  [['hangs', 'knows'], false],
  [['denies', 'denies', 'knows', 'knows'], false],
])('with the replies %j, a member is forgotten: %s', async ([replies, expected]) => {
  expect(await ask(replies)).toBe(expected)
})
