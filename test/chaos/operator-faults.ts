/** Operator actions on a busy cluster: membership changes, leadership transfers and compactions. */

import type { SeededRandom } from '../support/seeded-random.ts'
import { decimalId } from '../support/processes/cluster-member.ts'
import { inBackground, untilUndone } from './background-work.ts'
import { addMember, promoteMember, removeMember } from './members.ts'
import type { Disturbance, Fault, Site } from './ports.ts'
import { followerOf, leaderOf, othersThan } from './targets.ts'

const EVERY_SIZE = [1, 3] as const
const CLUSTER = [3] as const
const COMPACT_EVERY_MS = 200
const CALL_TIMEOUT_MS = 1000

/** Repeats an action until the fault is undone, and ignores its outcome. */
function repeatedly(everyMs: number, act: (site: Site, draws: SeededRandom) => Promise<unknown>) {
  return async (site: Site, draws: SeededRandom): Promise<Disturbance> => {
    const undo = await untilUndone(site, async () => {
      await act(site, draws).catch(() => undefined)
      await site.elapse(everyMs)
    })
    return { touches: {}, undo }
  }
}

async function moveLeader(site: Site, draws: SeededRandom): Promise<void> {
  const leader = await leaderOf(site, draws)
  const { id } = await draws.pick(othersThan(site, leader)).status()
  await leader.call('Maintenance.MoveLeader', { targetID: decimalId(id) }, CALL_TIMEOUT_MS)
}

async function compact(site: Site, draws: SeededRandom): Promise<void> {
  const revision = Math.max(1, site.watchedRevision - draws.below(100))
  await site.perform({ type: 'compact', revision })
}

async function defragment(site: Site, draws: SeededRandom): Promise<void> {
  await draws.pick(site.cluster.members).call('Maintenance.Defragment', {}, CALL_TIMEOUT_MS)
}

/** Removes a member and adds one with an empty disk. */
async function replace(site: Site, draws: SeededRandom): Promise<Disturbance> {
  const old = draws.chance(0.5) ? await leaderOf(site, draws) : await followerOf(site, draws)
  const change = async (): Promise<void> => {
    await removeMember(site, old)
    if (draws.chance(0.5)) await old.kill9()
    await addMember(site, { isLearner: false })
    await old.kill9()
  }
  return { touches: { members: [old] }, undo: await inBackground(site, change()) }
}

async function learner(site: Site): Promise<Disturbance> {
  const change = async (): Promise<void> => {
    const { id } = await addMember(site, { isLearner: true })
    await promoteMember(site, id)
  }
  return { touches: {}, undo: await inBackground(site, change()) }
}

export const OPERATOR_FAULTS: readonly Fault[] = [
  {
    name: 'replace-member',
    about: 'a member is removed, and one with an empty disk is added',
    nodes: CLUSTER,
    finishesLast: true,
    alone: 'members',
    apply: replace,
  },
  {
    name: 'learner',
    about: 'a learner is added, and promoted once it has caught up',
    nodes: EVERY_SIZE,
    finishesLast: true,
    alone: 'members',
    apply: learner,
  },
  {
    name: 'move-leader',
    about: 'leadership is transferred repeatedly',
    nodes: CLUSTER,
    apply: repeatedly(150, moveLeader),
  },
  {
    name: 'compact',
    about: `history is compacted every ${COMPACT_EVERY_MS} ms`,
    nodes: EVERY_SIZE,
    apply: repeatedly(COMPACT_EVERY_MS, compact),
  },
  {
    name: 'defragment',
    about: 'members are defragmented repeatedly',
    nodes: EVERY_SIZE,
    apply: repeatedly(200, defragment),
  },
]
