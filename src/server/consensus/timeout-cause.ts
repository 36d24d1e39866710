/**
 * Picks etcd's error for a request that timed out: an election happened while it waited, or the
 * members that it needed were not connected the whole time.
 */

import type { Clock } from '../../base/ports.ts'
import { NO_MEMBER, type MemberId } from '../../raft/types.ts'
import { majority } from '../../raft/quorum.ts'
import type { ErrorName } from '../errors.ts'

export interface TimeoutCausePorts {
  readonly clock: Clock
  readonly memberId: MemberId
  readonly electionTimeoutMs: number
  readonly leader: () => MemberId
  readonly voters: () => readonly MemberId[]
  /** Returns the time at which the member connected, or undefined if it is not connected. */
  readonly activeSinceMs: (id: MemberId) => number | undefined
}

export type TimeoutError = Extract<
  ErrorName,
  'timeout' | 'timeout-leader-fail' | 'timeout-connection-lost'
>

export class TimeoutCause {
  readonly #ports: TimeoutCausePorts
  #electedMs: number | undefined

  constructor(ports: TimeoutCausePorts) {
    this.#ports = ports
  }

  /** Runs whenever the known leader changes. */
  onLeader(leader: MemberId): void {
    if (leader !== NO_MEMBER) this.#electedMs = this.#ports.clock.nowMs()
  }

  /** Returns the error for a request that started at `startMs` and has just timed out. */
  of(startMs: number): TimeoutError {
    if (this.#waitedForElection(startMs)) return 'timeout-leader-fail'
    const leader = this.#ports.leader()
    if (leader === NO_MEMBER) return 'timeout'
    const connected =
      leader === this.#ports.memberId
        ? this.#hasQuorumSince(startMs)
        : this.#isConnectedSince(leader, startMs)
    return connected ? 'timeout' : 'timeout-connection-lost'
  }

  /**
   * Assumes that the previous leader was lost about two election timeouts before this one was
   * elected.
   */
  #waitedForElection(startMs: number): boolean {
    const electedMs = this.#electedMs
    if (electedMs === undefined) return false
    return startMs > electedMs - 2 * this.#ports.electionTimeoutMs && startMs < electedMs
  }

  #hasQuorumSince(startMs: number): boolean {
    const voters = this.#ports.voters()
    const connected = voters.filter((id) => this.#isConnectedSince(id, startMs)).length
    return connected >= majority(voters.length)
  }

  #isConnectedSince(id: MemberId, startMs: number): boolean {
    if (id === this.#ports.memberId) return true
    const activeMs = this.#ports.activeSinceMs(id)
    return activeMs !== undefined && activeMs <= startMs
  }
}
