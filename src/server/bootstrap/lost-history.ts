/**
 * Detects that the other members have lost a history that this one has. A majority that has lost
 * its disks founds its cluster again with the same ids, and Raft cannot tell the two logs apart.
 *
 * Every member publishes its client URLs through the log. So a majority that has never heard of a
 * committed publication belongs to another history. Its members are new processes, so this member
 * asks whenever a connection is made, before any message passes through it.
 */

import { LOST_HISTORY } from '../../base/damage.ts'
import type { MemberId } from '../../raft/types.ts'
import type { Membership } from '../apply/membership.ts'
import { hasStarted, type QueryCluster, type RemoteCluster } from './origin.ts'

export interface QueryPorts {
  readonly query: QueryCluster
  /** Waits for an election timeout. */
  readonly pause: () => Promise<void>
}

/** A member may have the publication in its log, and applies it once it has a leader again. */
const ROUNDS = 5
const QUERY_TIMEOUT_MS = 1000

export interface HistoryCheckPorts extends QueryPorts {
  /** Returns the committed members, if they include this one's publication. */
  readonly publishedIn: () => Membership | undefined
  readonly onLost: (error: Error) => void
}

/** Returns a check that resolves unless the history is lost. Concurrent callers share one run. */
export function historyCheck(self: MemberId, ports: HistoryCheckPorts): () => Promise<void> {
  let running: Promise<void> | undefined
  const run = async (): Promise<void> => {
    const membership = ports.publishedIn()
    if (!membership || !(await isForgotten(self, membership, ports))) return
    ports.onLost(new Error(LOST_HISTORY))
    await new Promise(() => undefined)
  }
  return () => (running ??= run().finally(() => (running = undefined)))
}

/**
 * Whether a majority has started the cluster again. Call it only if this member's publication is
 * committed. A healthy member ends the wait with its first answer.
 */
export async function isForgotten(
  self: MemberId,
  membership: Membership,
  { query, pause }: QueryPorts,
): Promise<boolean> {
  for (let round = 0; round < ROUNDS; round++) {
    if (round > 0) await pause()
    if (!(await isDeniedByMajority(self, membership, query))) return false
  }
  return true
}

function isDeniedByMajority(
  self: MemberId,
  { clusterId, voters }: Membership,
  query: QueryCluster,
): Promise<boolean> {
  const others = voters.filter(({ id }) => id !== self)
  const denies = async (url: string): Promise<boolean> => {
    const answer = await query(url, QUERY_TIMEOUT_MS)
    return answer.ok && answer.cluster.clusterId === clusterId && awaits(answer.cluster, self)
  }
  return new Promise((resolve) => {
    let possible = others.length
    const isMajority = (): boolean => possible * 2 > voters.length
    if (!isMajority()) return resolve(false)
    const asked = others.map(async ({ peerUrls }) => {
      if (!(await Promise.all(peerUrls.map(denies))).includes(true)) possible--
      if (!isMajority()) resolve(false)
    })
    void Promise.all(asked).then(() => resolve(isMajority()))
  })
}

/** Whether the cluster runs, and still waits for the member's first start. */
function awaits(cluster: RemoteCluster, id: MemberId): boolean {
  return hasStarted(cluster) && cluster.members.some((one) => one.id === id && !one.clientUrls[0])
}
