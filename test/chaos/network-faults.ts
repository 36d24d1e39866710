/** Network faults between members. They do not apply to a single-member cluster. */

import type { SeededRandom } from '../support/seeded-random.ts'
import type { ClusterMember } from '../support/processes/cluster-member.ts'
import { untilUndone } from './background-work.ts'
import type { LinkRule } from './network.ts'
import type { Disturbance, Fault, Site } from './ports.ts'
import { followerOf, leaderOf, othersThan } from './targets.ts'

const CLUSTER = [3] as const
const HOLD: LinkRule = { type: 'hold' }
const PASS: LinkRule = { type: 'pass' }
const REFUSE: LinkRule = { type: 'refuse' }
const STALL: LinkRule = { type: 'stall-in-frame' }
const DELAY_MS = { mean: 75, spread: 50 } as const
const CUT_EVERY_MS = 120
export const SHORT_LOG = ['--snapshot-count', '200', '--snapshot-catchup-entries', '50']
/** The number of entries that a member must miss to need a snapshot, with a margin. */
const MISSED = 1200
const MISSED_TIMEOUT_MS = 15_000

/** Applies a rule in both directions between a member and all others. */
export function isolate(site: Site, victim: ClusterMember, rule: LinkRule): Disturbance {
  site.note(`${victim.name} is isolated: ${rule.type}`)
  const others = othersThan(site, victim).map(({ name }) => name)
  const all = (one: LinkRule): void => {
    for (const other of others) site.network.setBetween(victim.name, other, one)
  }
  all(rule)
  return { touches: { members: [victim] }, undo: () => Promise.resolve(all(PASS)) }
}

/** The seed chooses between two kinds of partition: dropped packets or refused connections. */
function silence(draws: SeededRandom): LinkRule {
  return draws.chance(0.7) ? HOLD : REFUSE
}

async function pair(site: Site, draws: SeededRandom): Promise<Disturbance> {
  const leader = await leaderOf(site, draws)
  const other = draws.pick(othersThan(site, leader))
  const rule = silence(draws)
  site.note(`${leader.name} and ${other.name} cannot reach each other: ${rule.type}`)
  site.network.setBetween(leader.name, other.name, rule)
  return {
    touches: { links: [[leader, other]] },
    undo: () => Promise.resolve(site.network.setBetween(leader.name, other.name, PASS)),
  }
}

/** Blocks all traffic to the leader, or all traffic from it. */
async function oneWay(site: Site, draws: SeededRandom): Promise<Disturbance> {
  const leader = await leaderOf(site, draws)
  const others = othersThan(site, leader)
  const isDeaf = draws.chance(0.5)
  site.note(isDeaf ? `${leader.name} receives nothing` : `nothing from ${leader.name} arrives`)
  const all = (rule: LinkRule): void => {
    for (const { name } of others) {
      if (isDeaf) site.network.set(name, leader.name, rule)
      else site.network.set(leader.name, name, rule)
    }
  }
  all(HOLD)
  return { touches: { members: [leader] }, undo: () => Promise.resolve(all(PASS)) }
}

/** Each member reaches only its neighbor on one side. */
function ring(site: Site): Promise<Disturbance> {
  const { cluster, network } = site
  const names = cluster.members.map(({ name }) => name)
  site.note(
    `held: ${names.map((name, n) => `${name} to ${names[(n + 1) % names.length]}`).join(', ')}`,
  )
  const all = (rule: LinkRule): void => {
    for (const [n, name] of names.entries()) network.set(name, names[(n + 1) % names.length]!, rule)
  }
  all(HOLD)
  return Promise.resolve({
    touches: { members: [...cluster.members] },
    undo: () => Promise.resolve(all(PASS)),
  })
}

function everywhere({ cluster, network }: Site, rule: LinkRule): void {
  const names = cluster.members.map(({ name }) => name)
  for (const from of names) for (const to of names) if (from !== to) network.set(from, to, rule)
}

function delay(site: Site, draws: SeededRandom): Promise<Disturbance> {
  const ms = (): number => DELAY_MS.mean + (2 * draws.fraction() - 1) * DELAY_MS.spread
  everywhere(site, { type: 'delay', ms })
  return Promise.resolve({ touches: {}, undo: () => Promise.resolve(everywhere(site, PASS)) })
}

/** Repeatedly stalls half of the links in the middle of a frame, then closes their connections. */
async function cutInFrames(site: Site, draws: SeededRandom): Promise<Disturbance> {
  const { cluster, network } = site
  const undo = await untilUndone(site, async () => {
    const names = cluster.members.map(({ name }) => name)
    const pairs = names.flatMap((a, n) => names.slice(n + 1).map((b) => [a, b] as const))
    const chosen = pairs.filter(() => draws.chance(0.5))
    for (const [a, b] of chosen) network.setBetween(a, b, STALL)
    await site.elapse(draws.between(5, 40))
    for (const [a, b] of chosen) {
      network.cut(a, b)
      network.setBetween(a, b, PASS)
    }
    await site.elapse(draws.between(CUT_EVERY_MS / 2, CUT_EVERY_MS * 2))
  })
  return { touches: {}, undo }
}

/** The leader's connections stay open but stall in the middle of a frame. */
async function stallInFrames(site: Site, draws: SeededRandom): Promise<Disturbance> {
  return isolate(site, await leaderOf(site, draws), STALL)
}

/** Isolates a follower until the log entries that it needs are gone. */
export async function untilSnapshot(site: Site, draws: SeededRandom): Promise<Disturbance> {
  const victim = await followerOf(site, draws)
  // The leader keeps its log for a follower that still seems connected.
  const isolation = isolate(site, victim, REFUSE)
  const before = await appliedBy(site, victim)
  const endAt = performance.now() + MISSED_TIMEOUT_MS
  while ((await appliedBy(site, victim)) < before + MISSED && performance.now() < endAt) {
    await site.elapse(50)
  }
  return isolation
}

/** Returns the highest applied index of any other member, or 0 if none responds. */
async function appliedBy(site: Site, beside: ClusterMember): Promise<number> {
  const others = othersThan(site, beside).filter(({ isAwake }) => isAwake)
  const answers = await Promise.all(
    others.map(async (member) => (await member.status().catch(() => undefined))?.applied ?? 0),
  )
  return Math.max(0, ...answers)
}

export const NETWORK_FAULTS: readonly Fault[] = [
  {
    name: 'cut-off-leader',
    about: 'partition between the leader and the others',
    nodes: CLUSTER,
    lastsMs: [1500, 4000],
    apply: async (site, draws) => isolate(site, await leaderOf(site, draws), silence(draws)),
  },
  {
    name: 'cut-off-follower',
    about: 'partition between one follower and the others',
    nodes: CLUSTER,
    apply: async (site, draws) => isolate(site, await followerOf(site, draws), silence(draws)),
  },
  {
    name: 'cut-off-all',
    about: 'partition between every two members',
    nodes: CLUSTER,
    apply: (site, draws) => {
      everywhere(site, silence(draws))
      return Promise.resolve({
        touches: { members: [...site.cluster.members] },
        undo: () => Promise.resolve(everywhere(site, PASS)),
      })
    },
  },
  {
    name: 'cut-pair',
    about: 'partition between the leader and one follower',
    nodes: CLUSTER,
    lastsMs: [1500, 4000],
    apply: pair,
  },
  {
    name: 'cut-one-way',
    about: 'one-way partition to or from the leader',
    nodes: CLUSTER,
    lastsMs: [1500, 4000],
    apply: oneWay,
  },
  {
    name: 'cut-ring',
    about: 'each member reaches only one of the two others',
    nodes: CLUSTER,
    lastsMs: [1500, 4000],
    apply: ring,
  },
  {
    name: 'delay',
    about: 'everything comes 75 ± 50 ms later',
    nodes: CLUSTER,
    apply: delay,
  },
  {
    name: 'cut-in-frames',
    about: 'connections repeatedly close in the middle of a frame',
    nodes: CLUSTER,
    lastsMs: [1500, 3000],
    apply: cutInFrames,
  },
  {
    name: 'stall-in-frames',
    about: 'connections of the leader stall in the middle of a frame',
    nodes: CLUSTER,
    lastsMs: [1500, 4000],
    apply: stallInFrames,
  },
  {
    name: 'snapshot',
    about: 'one member is cut off until it needs a snapshot',
    nodes: CLUSTER,
    lastsMs: [0, 500],
    rig: { flags: SHORT_LOG },
    apply: untilSnapshot,
  },
]
