/**
 * Detects a peer that has lost this member's history. A majority that has lost its disks founds its
 * cluster again with the same ids, and Raft cannot tell the two logs apart. Such a peer:
 *
 * - does not know that this member has ever run, although every member publishes its client URLs
 *   through the log. A peer that has been down since before that does not know it either.
 * - has another founding time. Release 0.11.0 neither keeps that time nor understands the
 *   question, so it is asked second.
 *
 * The peer is a new process, so this member checks each new connection before it is used.
 */

import { LOST_HISTORY } from '../../base/damage.ts'
import type { MemberId } from '../../raft/types.ts'
import type { Membership } from '../apply/membership.ts'
import { hasStarted, type QueryCluster } from './origin.ts'
import type { AskAsNewcomer } from './rejoin.ts'

export interface HistoryCheckPorts {
  readonly query: QueryCluster
  readonly ask: AskAsNewcomer | undefined
  /** Waits for an election timeout. */
  readonly pause: () => Promise<void>
  /** Returns the committed members, if they include this one's publication. */
  readonly publishedIn: () => Membership | undefined
  readonly onLost: (error: Error) => void
}

/** After an upgrade, only the peer may know the founding time. The rounds let it catch up. */
const ROUNDS = 5
const TIMEOUT_MS = 2000

/** Returns a check that resolves unless the peer is lost. Callers for one peer share a run. */
export function historyCheck(
  self: MemberId,
  ports: HistoryCheckPorts,
): (peer: MemberId) => Promise<void> {
  const running = new Map<MemberId, Promise<void>>()
  const run = async (peer: MemberId): Promise<void> => {
    for (let round = 0; round < ROUNDS; round++) {
      if (round > 0) await ports.pause()
      if (!(await isStranger(self, peer, ports))) return
    }
    await tellPeers(self, ports)
    ports.onLost(new Error(LOST_HISTORY))
    await new Promise(() => undefined)
  }
  return (peer) => {
    const check = running.get(peer) ?? run(peer).finally(() => running.delete(peer))
    running.set(peer, check)
    return check
  }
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
  { query, ask, publishedIn }: HistoryCheckPorts,
): Promise<boolean> {
  const own = publishedIn()
  if (own === undefined) return false
  const { clusterId } = own
  const isStrangerAt = async (url: string): Promise<boolean> => {
    const described = await query(url, TIMEOUT_MS)
    if (!described.ok || !hasStarted(described.cluster)) return false
    const { members, removed = [] } = described.cluster
    if (removed.includes(self) || members.find(({ id }) => id === self)?.clientUrls[0]) return false
    const answer = await ask?.(url, { type: 'founded', clusterId }, TIMEOUT_MS)
    return answer?.type === 'founded' && ![0, own.foundedMs].includes(answer.foundedMs)
  }
  return (await Promise.all(own.get(peer)?.peerUrls.map(isStrangerAt) ?? [])).includes(true)
}
