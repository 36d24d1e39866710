/** A read-only view of a member's Raft state, for metrics, health checks and tests. */

import type { ReplicationProgress, ProgressState } from './progress.ts'
import type { Raft } from './raft.ts'
import type { MemberId, Role } from './types.ts'

export interface ProgressStatus {
  readonly match: number
  readonly next: number
  readonly state: ProgressState
  readonly paused: boolean
  /** The number of non-empty MsgApps in flight, and the bytes of their entries. */
  readonly inflight: number
  readonly inflightBytes: number
  readonly recentActive: boolean
  /** It gets entries but does not vote. */
  readonly isLearner: boolean
}

export interface RaftStatus {
  readonly id: MemberId
  readonly role: Role
  readonly term: number
  readonly vote: MemberId
  readonly leader: MemberId
  readonly commit: number
  readonly applied: number
  readonly firstIndex: number
  readonly lastIndex: number
  readonly durable: number
  readonly voters: readonly MemberId[]
  readonly learners: readonly MemberId[]
  /** The target of a leadership transfer, or NO_MEMBER. */
  readonly leadTransferee: MemberId
  /** By member, learners and this one included; empty unless this member leads. */
  readonly progress: ReadonlyMap<MemberId, ProgressStatus>
}

function progressStatus(progress: ReplicationProgress, isLearner: boolean): ProgressStatus {
  const { match, next, state, paused, recentActive, inflights } = progress
  const inflight = inflights.count
  const inflightBytes = inflights.bytes
  return { match, next, state, paused, recentActive, isLearner, inflight, inflightBytes }
}

export function statusOf(raft: Raft): RaftStatus {
  const { id, role, term, vote, leader, leadTransferee, log, tracker } = raft
  const progress = new Map<MemberId, ProgressStatus>()
  if (role === 'leader') {
    for (const member of tracker.members) {
      const one = tracker.progress(member)
      if (one !== undefined) progress.set(member, progressStatus(one, !tracker.isVoter(member)))
    }
  }
  const { voters, learners } = tracker.confState
  return {
    id,
    role,
    term,
    vote,
    leader,
    commit: log.committed,
    applied: log.applied,
    firstIndex: log.firstIndex,
    lastIndex: log.lastIndex,
    durable: log.durable,
    voters,
    learners,
    leadTransferee,
    progress,
  }
}
