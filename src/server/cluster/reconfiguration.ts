/**
 * Checks, whenever a membership change is offered to the leader, that the cluster will keep its
 * quorum. The checks use this member's view, and the leader takes the change only if it has the
 * same voters. Rules that must be deterministic are checked again when the change is applied.
 *
 *     add voter      started voters   ≥ quorum of the voters plus the newcomer
 *     add any        connected voters ≥ quorum of the voters plus the newcomer, counted as down
 *     remove voter   other started voters ≥ quorum of the other voters; and if it is up,
 *                    other connected voters ≥ quorum of the other voters
 *     promote        the learner has caught up; started voters + 1 ≥ quorum of the voters + 1
 *
 * A lone voter may always add another.
 */

import type { Clock } from '../../base/ports.ts'
import { majority } from '../../raft/quorum.ts'
import type { MemberId, Role } from '../../raft/types.ts'
import type { Membership } from '../apply/membership.ts'

/** The part of Raft's status that the checks need. */
export interface ReplicationStatus {
  readonly id: MemberId
  readonly role: Role
  readonly lastIndex: number
  /** Each member's last matching index; empty unless this member is the leader. */
  readonly progress: ReadonlyMap<MemberId, { readonly match: number }>
}

export interface ReconfigurationPorts {
  readonly membership: Membership
  readonly raftStatus: () => ReplicationStatus
  /** When both directions to the given member became connected; undefined if they are not. */
  readonly activeSinceMs: (id: MemberId) => number | undefined
  readonly clock: Clock
}

export interface ReconfigurationOptions {
  readonly memberId: MemberId
  /** --strict-reconfig-check. If false, the only check is whether a learner is ready. */
  readonly strictReconfigCheck: boolean
}

/** As in etcd, a connection is healthy once it has lasted this long. */
const HEALTHY_MS = 5000
/** As in etcd, a learner needs this share of the leader's log to be promoted. */
const READY_SHARE = 0.9

export class Reconfiguration {
  readonly #ports: ReconfigurationPorts
  readonly #options: ReconfigurationOptions

  constructor(ports: ReconfigurationPorts, options: ReconfigurationOptions) {
    this.#ports = ports
    this.#options = options
  }

  mayAdd(newcomer: 'voter' | 'learner'): AddProblem | undefined {
    return this.#options.strictReconfigCheck
      ? problemWithAdding(newcomer, this.#voters())
      : undefined
  }

  /** An unknown id may pass here; the applier rejects it. */
  mayRemove(id: MemberId): RemoveProblem | undefined {
    const { membership, activeSinceMs } = this.#ports
    const { memberId, strictReconfigCheck } = this.#options
    const member = membership.get(id)
    if (!strictReconfigCheck || member?.isLearner === true) return undefined
    const isUp = id === memberId || activeSinceMs(id) !== undefined
    return problemWithRemoving(id, member !== undefined && isUp, this.#voters())
  }

  /** Checks the removal of a member together with the addition of a learner in its place. */
  mayReplace(id: MemberId): AddProblem | RemoveProblem | undefined {
    if (!this.#options.strictReconfigCheck) return undefined
    const others = this.#voters().filter((voter) => voter.id !== id)
    return this.mayRemove(id) ?? problemWithAdding('learner', others)
  }

  /**
   * Only the leader can decide this, after applying everything committed. An unknown member or a
   * voter passes here, and the applier rejects it. But as in etcd, a voter that lags or has never
   * started gets 'learner-not-ready' first.
   */
  mayPromote(id: MemberId): PromoteProblem | undefined {
    const { membership, raftStatus, activeSinceMs } = this.#ports
    const status = raftStatus()
    if (status.role !== 'leader') return 'not-leader'
    const member = membership.get(id)
    if (member === undefined) return undefined
    // Promoting a disconnected learner would raise the quorum without adding a working vote.
    const isAway = member.isLearner && activeSinceMs(id) === undefined
    if (isAway || !hasCaughtUp(id, status)) return 'learner-not-ready'
    const isChecked = member.isLearner && this.#options.strictReconfigCheck
    return isChecked ? problemWithPromoting(this.#voters()) : undefined
  }

  #voters(): VoterHealth[] {
    const { membership, activeSinceMs, clock } = this.#ports
    const healthySinceMs = clock.nowMs() - HEALTHY_MS
    return membership.voters.map(({ id, name }) => {
      const sinceMs = activeSinceMs(id)
      const isConnected = sinceMs !== undefined && sinceMs < healthySinceMs
      return {
        id,
        isStarted: name !== '',
        isConnected: id === this.#options.memberId || isConnected,
      }
    })
  }
}

/** A voter's health, as this member sees it. */
export interface VoterHealth {
  readonly id: MemberId
  /** It has a name, because it published its attributes or is a founder. */
  readonly isStarted: boolean
  /** It is this member, or has been connected to it for long enough. */
  readonly isConnected: boolean
}

export type AddProblem = 'member-not-enough-started' | 'unhealthy'
export type RemoveProblem = 'member-not-enough-started' | 'unhealthy'
export type PromoteProblem = 'not-leader' | 'learner-not-ready' | 'member-not-enough-started'

export function problemWithAdding(
  newcomer: 'voter' | 'learner',
  voters: readonly VoterHealth[],
): AddProblem | undefined {
  // A single member must be able to grow, although two members both have to be up for a quorum.
  const isAlone = voters.length === 1
  const needed = majority(voters.length + 1)
  if (newcomer === 'voter' && startedCount(voters) < needed) {
    if (!isAlone || startedCount(voters) === 0) return 'member-not-enough-started'
  }
  return isAlone || connectedCount(voters) >= needed ? undefined : 'unhealthy'
}

/** `isUp`: the member to remove is this one or is connected to it, however briefly. */
export function problemWithRemoving(
  id: MemberId,
  isUp: boolean,
  voters: readonly VoterHealth[],
): RemoveProblem | undefined {
  const others = voters.filter((voter) => voter.id !== id)
  if (startedCount(others) < majority(others.length)) return 'member-not-enough-started'
  // A member that is down is not part of the working quorum, so removing it is safe.
  if (!isUp) return undefined
  const left = connectedCount(voters) - 1
  return left >= majority(voters.length - 1) ? undefined : 'unhealthy'
}

export function problemWithPromoting(
  voters: readonly VoterHealth[],
): 'member-not-enough-started' | undefined {
  const isEnough = startedCount(voters) + 1 >= majority(voters.length + 1)
  return isEnough ? undefined : 'member-not-enough-started'
}

/** Whether the member has most of the leader's log, according to the leader's `status`. */
export function hasCaughtUp(id: MemberId, status: ReplicationStatus): boolean {
  const match = status.progress.get(id)?.match ?? 0
  const own = status.progress.get(status.id)?.match ?? status.lastIndex
  return match >= own * READY_SHARE
}

function startedCount(voters: readonly VoterHealth[]): number {
  return voters.filter((voter) => voter.isStarted).length
}

function connectedCount(voters: readonly VoterHealth[]): number {
  return voters.filter((voter) => voter.isConnected).length
}
