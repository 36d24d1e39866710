/**
 * Detects a peer that has lost this member's history. A majority that has lost its disks founds its
 * cluster again with the same ids, and Raft cannot tell the two logs apart. Such a peer:
 *
 * - does not know that this member has ever run, although every member publishes its client URLs
 *   through the log. A peer that has been down since before that does not know it either.
 * - has another founding time.
 *
 * The peer is a new process, so this member checks each new connection before it is used. It exits
 * only if no majority of the voters knows it. With a majority, its own history is the live one.
 */

import { LOST_HISTORY } from '../../base/damage.ts'
import type { MemberId } from '../../raft/types.ts'
import type { Membership } from '../apply/membership.ts'
import { hasStarted, type QueryCluster, type RemoteCluster } from './origin.ts'
import type { AskAsNewcomer } from './rejoin.ts'

export interface HistoryCheckPorts {
  readonly query: QueryCluster
  readonly ask: AskAsNewcomer | undefined
  /** Waits for an election timeout. */
  readonly pause: () => Promise<void>
  /** Returns the committed members, if they include this one's publication. */
  readonly publishedIn: () => Membership | undefined
  /** This member stays in its cluster, and refuses a peer from another founding. */
  readonly onRefused: (peer: MemberId) => void
  readonly onLost: (error: Error) => void
}

export const STRANGER_REFUSED =
  'refusing a member that has founded this cluster again after a loss of data; stop it, and ' +
  'replace it (see docs/clustering.md#remove-or-replace-a-member)'

/** The rounds let a lagging peer catch up, and give the other voters time to start. */
const ROUNDS = 5
const TIMEOUT_MS = 2000

/** Returns a check for whether a peer may connect. Callers for one peer share a run. */
export function historyCheck(
  self: MemberId,
  ports: HistoryCheckPorts,
): (peer: MemberId) => Promise<boolean> {
  const running = new Map<MemberId, Promise<boolean>>()
  const refused = new Set<MemberId>()
  const run = async (peer: MemberId): Promise<boolean> => {
    const verdict = await verdictOn(self, peer, ports)
    if (verdict === 'lost') {
      await tellPeers(self, ports)
      ports.onLost(new Error(LOST_HISTORY))
    } else if (verdict === 'refused' && !refused.has(peer)) {
      refused.add(peer)
      ports.onRefused(peer)
    }
    return verdict === 'admitted'
  }
  return (peer) => {
    const check = running.get(peer) ?? run(peer).finally(() => running.delete(peer))
    running.set(peer, check)
    return check
  }
}

async function verdictOn(
  self: MemberId,
  peer: MemberId,
  ports: HistoryCheckPorts,
): Promise<'admitted' | 'refused' | 'lost'> {
  for (let round = 0; round < ROUNDS; round++) {
    if (round > 0) await ports.pause()
    const own = ports.publishedIn()
    if (own === undefined || !(await isStranger(self, peer, own, ports))) return 'admitted'
    // If this member lacks the founding time, the peer may be the only one that knows it.
    if (await isKnownToMajority(self, own, ports.query))
      return own.foundedMs === 0 ? 'admitted' : 'refused'
  }
  return 'lost'
}

/** Without this, the others would take this member for one that has never started. */
async function tellPeers(self: MemberId, { ask, publishedIn }: HistoryCheckPorts): Promise<void> {
  const { clusterId = '', members = [] } = publishedIn() ?? {}
  const question = { type: 'founded', clusterId, divergedId: self } as const
  const urls = members.flatMap(({ id, peerUrls }) => (id === self ? [] : peerUrls))
  await Promise.all(urls.map(async (url) => ask?.(url, question, TIMEOUT_MS)))
}

async function isStranger(
  self: MemberId,
  peer: MemberId,
  own: Membership,
  { query, ask }: HistoryCheckPorts,
): Promise<boolean> {
  const { clusterId } = own
  const isStrangerAt = async (url: string): Promise<boolean> => {
    const described = await query(url, TIMEOUT_MS)
    if (!described.ok || !hasStarted(described.cluster)) return false
    if (knows(described.cluster, self)) return false
    const answer = await ask?.(url, { type: 'founded', clusterId }, TIMEOUT_MS)
    return answer?.type === 'founded' && ![0, own.foundedMs].includes(answer.foundedMs)
  }
  return (await Promise.all(own.get(peer)?.peerUrls.map(isStrangerAt) ?? [])).includes(true)
}

/** Asks the voters, because a member that was frozen still has connections to dead processes. */
async function isKnownToMajority(
  self: MemberId,
  { voters }: Membership,
  query: QueryCluster,
): Promise<boolean> {
  const isKnownAt = async (url: string): Promise<boolean> => {
    const described = await query(url, TIMEOUT_MS)
    return described.ok && knows(described.cluster, self)
  }
  const votes = await Promise.all(
    voters.map(
      async ({ id, peerUrls }) =>
        id === self || (await Promise.all(peerUrls.map(isKnownAt))).includes(true),
    ),
  )
  return 2 * votes.filter(Boolean).length > voters.length
}

/** Whether the cluster has seen this member run. */
function knows({ members, removed = [] }: RemoteCluster, self: MemberId): boolean {
  return (
    removed.includes(self) || members.some(({ id, clientUrls }) => id === self && clientUrls[0])
  )
}
