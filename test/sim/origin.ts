/** Names, IDs and addresses of members, and whether they found the cluster or join it. */

import type { MemberId } from '../../src/raft/types.ts'
import type { FoundingMember, Origin } from '../../src/server/bootstrap/origin.ts'
import type { Member as ClusterMember } from '../../src/server/apply/membership.ts'
import { CLUSTER_ID } from '../server/support/member.ts'

export function peerUrlOf(number: number): string {
  return `http://p:${number}`
}

export function founders(count: number): FoundingMember[] {
  return Array.from({ length: count }, (_, i) => ({
    id: memberId(i + 1),
    name: `m${i + 1}`,
    peerUrls: [peerUrlOf(i + 1)],
  }))
}

/**
 * Returns the founders as one of them is configured, with its own names for the others. With a
 * small message limit, a founder keeps the entries that it wrote, so the names must be equal.
 */
export function foundersBy(
  id: MemberId,
  members: readonly FoundingMember[],
  messageBytes = Infinity,
): readonly FoundingMember[] {
  if (messageBytes < Infinity) return members
  return members.map((one) => (one.id === id ? one : { ...one, name: `${one.name} by ${id}` }))
}

function memberId(number: number): MemberId {
  return number.toString(16).padStart(16, '0')
}

export function foundedOrigin(id: MemberId, members: readonly FoundingMember[]): Origin {
  return { ok: true, type: 'founded', clusterId: CLUSTER_ID, memberId: id, members }
}

export function joinedOrigin(id: MemberId, members: readonly ClusterMember[]): Origin {
  return { ok: true, type: 'joined', clusterId: CLUSTER_ID, memberId: id, members }
}
