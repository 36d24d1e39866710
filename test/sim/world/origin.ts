/** Names, IDs and addresses of members, and whether they found the cluster or join it. */

import type { MemberId } from '../../../src/raft/types.ts'
import type { FoundingMember, Origin } from '../../../src/server/bootstrap/origin.ts'
import type { ClusterMember } from '../../../src/server/apply/membership.ts'
import {
  initialCheckpoint,
  withStandby,
  type Checkpoint,
} from '../../../src/server/apply/checkpoint.ts'
import { CLUSTER_ID } from '../../server/support/member.ts'

/** The only member of a standby's source. */
export const SOURCE = { number: 99, id: memberId(99), clusterId: '00000000000000c2' } as const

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

export function sourceOrigin(): Origin {
  const { number, id, clusterId } = SOURCE
  const members = [{ id, name: `m${number}`, peerUrls: [peerUrlOf(number)] }]
  return { ok: true, type: 'founded', clusterId, memberId: id, members }
}

export function asMembers(all: readonly FoundingMember[]): ClusterMember[] {
  return all.map((member) => ({ ...member, clientUrls: [], isLearner: false }))
}

/**
 * Returns the checkpoint that `quorate standby --create` writes for a source that is still empty.
 */
export function standbyCheckpoint(id: MemberId, all: readonly FoundingMember[]): Checkpoint {
  const initial = initialCheckpoint(CLUSTER_ID, id)
  const restored = {
    ...initial,
    appliedIndex: all.length,
    appliedTerm: 1,
    confState: { voters: all.map((member) => member.id), learners: [] },
    membership: { ...initial.membership, members: asMembers(all) },
    installed: true,
  }
  return withStandby(restored, { source: SOURCE.clusterId, attempt: 0, promotedIndex: 0 })
}

export function joinedOrigin(id: MemberId, members: readonly ClusterMember[]): Origin {
  return { ok: true, type: 'joined', clusterId: CLUSTER_ID, memberId: id, members }
}
