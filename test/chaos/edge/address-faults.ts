/** Faults in the way to a member: black holes, names, and members that move. */

import { decimalId, type ClusterMember } from '../../support/processes/cluster-member.ts'
import type { SeededRandom } from '../../support/seeded-random.ts'
import { until } from '../../support/until.ts'
import { isolate } from '../network-faults.ts'
import type { Disturbance, Fault, Site, Undo } from '../ports.ts'
import { followerOf, leaderOf, othersThan } from '../targets.ts'
import { DEAD_ADDRESS } from './addresses.ts'
import { openBlackHole, swallowRelay } from './black-hole.ts'
import { needsMountNamespace } from './name-server.ts'

const EVERY_SIZE = [1, 3] as const
const CLUSTER = [3] as const
/** A client's pings find a silent connection within 16 s. It then dials into the hole. */
const BLACK_HOLE = { lastsMs: [22_000, 26_000], alone: 'black-holes' } as const
const NAMES = { needs: [needsMountNamespace], rig: { hasNames: true } } as const
/** A resolver waits 5 s for a silent name server before it asks the next one. */
const LOOKUP_MS = 5100
const CALL_TIMEOUT_MS = 3000

function undoAll(undos: readonly Undo[]): Undo {
  return async () => void (await Promise.all(undos.map((undo) => undo())))
}

async function swallowSubjects({ relays }: Site): Promise<Disturbance> {
  const undos = await Promise.all([...relays.values()].map(swallowRelay))
  return { touches: { subjects: true }, undo: undoAll(undos) }
}

/** The subjects start with the first member, so it is the victim more often than the others. */
async function swallowMember(site: Site, draws: SeededRandom): Promise<Disturbance> {
  const victim = draws.chance(0.5) ? site.cluster.member(0) : await leaderOf(site, draws)
  const { touches, undo } = isolate(site, victim, { type: 'hold' })
  const undos = [undo, await site.network.swallowConnectsTo(victim.name)]
  const relay = site.relays.get(victim)
  if (relay !== undefined) undos.push(await swallowRelay(relay))
  return { touches, undo: undoAll(undos) }
}

/** Closes the connections of members and subjects, so that all must look their names up again. */
function forceLookups({ network, relays }: Site): void {
  network.cutAll()
  for (const relay of relays.values()) relay.hangUp()
}

function slowNames(site: Site): Promise<Disturbance> {
  const { names } = site
  names.delayMs = LOOKUP_MS
  forceLookups(site)
  return Promise.resolve({ touches: {}, undo: () => Promise.resolve(void (names.delayMs = 0)) })
}

async function deadAddress(site: Site): Promise<Disturbance> {
  const { cluster, relays, names } = site
  const ports = new Set(cluster.ports.map(({ peer }) => peer))
  for (const { listensAt } of relays.values()) ports.add(listensAt.port)
  const undos = await Promise.all(
    [...ports].map((port) => openBlackHole({ host: DEAD_ADDRESS, port })),
  )
  const before = [...names.records]
  for (const [name, addresses] of before) names.records.set(name, [DEAD_ADDRESS, ...addresses])
  forceLookups(site)
  const undo = async (): Promise<void> => {
    for (const [name, addresses] of before) names.records.set(name, addresses)
    await undoAll(undos)()
  }
  return { touches: {}, undo }
}

function freezeFirstAddress({ cluster }: Site): Promise<Disturbance> {
  const victim = cluster.member(0)
  victim.pause()
  const undo = (): Promise<void> => Promise.resolve(victim.resume())
  return Promise.resolve({ touches: { members: [victim] }, undo })
}

/** The subjects still reach this member, and have to notice that it cannot serve them. */
function cutOffFirst(site: Site): Promise<Disturbance> {
  return Promise.resolve(isolate(site, site.cluster.member(0), { type: 'hold' }))
}

/** Gives the member a new peer URL and restarts it there. Its old URL then refuses connections. */
async function move(site: Site, member: ClusterMember): Promise<void> {
  const { id } = await until(`${member.name} answers`, () => member.status())
  const url = await member.moveToAnotherPeerPort()
  const closeOld = await site.network.move(member.name, Number(new URL(url).port))
  const request = { ID: decimalId(id), peerURLs: [url] }
  await until(`move ${member.name}`, () =>
    member.ok('Cluster.MemberUpdate', request, CALL_TIMEOUT_MS),
  )
  await member.terminate()
  closeOld()
  member.relaunch()
  await site.cluster.ready()
  site.note(`${member.name} has moved to ${url}`)
}

/** The member that comes back has only the old URL of the leader, and perhaps of both others. */
async function moveWhileAway(site: Site, draws: SeededRandom): Promise<Disturbance> {
  const away = await followerOf(site, draws)
  site.note(`${away.name} is away`)
  await away.kill9()
  const [mover, third] = othersThan(site, away) as [ClusterMember, ClusterMember]
  await move(site, mover)
  if (draws.chance(0.5)) await move(site, third)
  await site.cluster.moveLeaderTo(mover)
  const stopped = draws.chance(0.5) ? [third] : []
  for (const member of stopped) await member.kill9()
  site.note(`${away.name} is back${stopped.length > 0 ? `, and ${third.name} is killed` : ''}`)
  away.relaunch()
  return { touches: { members: stopped }, undo: () => Promise.resolve() }
}

/** The move is first, because it needs a majority: a pair applies its faults in this order. */
export const ADDRESS_FAULTS: readonly Fault[] = [
  {
    name: 'move-while-away',
    about: 'members get new peer URLs while another is down, which then comes back',
    nodes: CLUSTER,
    apply: moveWhileAway,
  },
  {
    ...BLACK_HOLE,
    name: 'black-hole',
    about: 'all packets between the subjects and the cluster are dropped for over 22 s',
    nodes: EVERY_SIZE,
    apply: swallowSubjects,
  },
  {
    ...BLACK_HOLE,
    name: 'black-hole-member',
    about: 'all packets of one member, to peers and subjects, are dropped for over 22 s',
    nodes: CLUSTER,
    apply: swallowMember,
  },
  {
    ...NAMES,
    name: 'slow-names',
    about: 'every lookup takes 5 s, and all connections are closed',
    nodes: EVERY_SIZE,
    apply: slowNames,
  },
  {
    ...NAMES,
    name: 'dead-address',
    about: 'every name gets a first address that drops packets, and all connections are closed',
    nodes: EVERY_SIZE,
    apply: deadAddress,
  },
  {
    ...NAMES,
    name: 'stop-first-address',
    about: 'one name stands for all members; SIGSTOP of the one at its first address',
    nodes: CLUSTER,
    apply: freezeFirstAddress,
  },
  {
    name: 'cut-off-first',
    about: "partition between the subjects' first endpoint and the other members",
    nodes: CLUSTER,
    apply: cutOffFirst,
  },
]
