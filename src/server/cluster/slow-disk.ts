/** Notices a leader whose disk holds up the cluster. */

import type { Applier } from '../apply/applier.ts'
import type { RaftNode } from '../consensus/raft-node.ts'
import type { StateBacklog } from '../consensus/state-backlog.ts'
import type { Peers } from './peers.ts'

/** In election timeouts. A snapshot first writes the whole backlog, which may take five. */
const READ_PATIENCE = 15

export interface DiskUsers {
  readonly raftNode: Pick<RaftNode, 'logReadWaitMs'>
  readonly backlog: Pick<StateBacklog, 'isBehind'>
  readonly peers: Pick<Peers, 'snapshotDiskWaitMs'>
}

/**
 * Whether the disk is behind with its writes, or does not deliver a follower's snapshot or entries.
 */
export function isDiskSlow(
  { raftNode, backlog, peers }: DiskUsers,
  electionTimeoutMs: number,
): boolean {
  const waitMs = Math.max(peers.snapshotDiskWaitMs, raftNode.logReadWaitMs)
  const holdsUpFollower = waitMs >= READ_PATIENCE * electionTimeoutMs
  return backlog.isBehind || holdsUpFollower
}

export interface ApplyingParts {
  readonly raftNode: Pick<RaftNode, 'isApplyBehind' | 'term'>
  readonly applier: Pick<Applier, 'appliedTerm'>
  readonly backlog: Pick<StateBacklog, 'flushMs'>
}

/**
 * Whether a leader can renew no lease, because it has a backlog to apply. It was elected with that
 * backlog, or its disk has held it up for longer than a burst would.
 */
export function isStateFarBehind(
  { raftNode, applier, backlog }: ApplyingParts,
  electionTimeoutMs: number,
): boolean {
  if (!raftNode.isApplyBehind) return false
  return applier.appliedTerm < raftNode.term || backlog.flushMs >= electionTimeoutMs
}
