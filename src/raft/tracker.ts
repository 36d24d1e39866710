/**
 * The current configuration, with the leader's Progress for each member and the votes of the
 * current election. Learners have a Progress but count toward no majority.
 */

import { assert } from '../base/assert.ts'
import { isValidConfState, membersOf, nextConfState } from './conf-change.ts'
import type { WindowLimits } from './inflights.ts'
import { ReplicationProgress } from './progress.ts'
import { committedIndex, voteResult, type VoteResult } from './quorum.ts'
import type { ConfChange, ConfState, MemberId } from './types.ts'

function sorted(ids: readonly MemberId[]): MemberId[] {
  return [...ids].sort()
}

export class Tracker {
  readonly #limits: WindowLimits
  #confState: ConfState
  /** Ascending, so that the order of messages does not depend on history. */
  #members: readonly MemberId[] = []
  #progress = new Map<MemberId, ReplicationProgress>()
  readonly #votes = new Map<MemberId, boolean>()

  constructor(confState: ConfState, nextIndex: number, limits: WindowLimits) {
    this.#limits = limits
    this.#confState = confState
    this.#adopt(confState, nextIndex)
  }

  get confState(): ConfState {
    return this.#confState
  }

  /** All voters and learners, sorted by id. */
  get members(): readonly MemberId[] {
    return this.#members
  }

  isVoter(id: MemberId): boolean {
    return this.#confState.voters.includes(id)
  }

  isOnlyVoter(id: MemberId): boolean {
    const { voters } = this.#confState
    return voters.length === 1 && voters[0] === id
  }

  /** Whether these two members alone are a majority of the voters. */
  isMajority(one: MemberId, other: MemberId): boolean {
    const { voters } = this.#confState
    return 2 * voters.filter((id) => id === one || id === other).length > voters.length
  }

  progress(id: MemberId): ReplicationProgress | undefined {
    return this.#progress.get(id)
  }

  /** Calls `visit` for every member but `self`, in the order of ids. */
  eachPeer(self: MemberId, visit: (id: MemberId, progress: ReplicationProgress) => void): void {
    for (const id of this.#members) if (id !== self) visit(id, this.#of(id))
  }

  /** The caller must have checked that the change is valid. */
  apply(change: ConfChange, nextIndex: number): void {
    const result = nextConfState(this.#confState, change)
    if (!result.ok) assert(false, 'an impossible membership change', { error: result.error })
    this.#adopt(result.confState, nextIndex)
  }

  /** Replaces the configuration with a snapshot's. */
  restore(confState: ConfState, nextIndex: number): void {
    this.#adopt(confState, nextIndex)
  }

  #adopt(confState: ConfState, nextIndex: number): void {
    assert(isValidConfState(confState), 'the configuration is inconsistent')
    this.#confState = { voters: sorted(confState.voters), learners: sorted(confState.learners) }
    this.#members = membersOf(confState)
    const progress = new Map<MemberId, ReplicationProgress>()
    for (const id of this.#members) {
      progress.set(id, this.#progress.get(id) ?? this.#newProgress(nextIndex))
    }
    this.#progress = progress
  }

  #newProgress(nextIndex: number): ReplicationProgress {
    const progress = new ReplicationProgress(0, nextIndex, this.#limits)
    // A new member gets one full period to respond before it counts as inactive.
    progress.recentActive = true
    return progress
  }

  /** The highest index that is durable in a majority of logs. */
  committedIndex(): number {
    return committedIndex(this.#confState.voters, (id) => this.#of(id).match)
  }

  /** The highest commit index that a majority has reported. */
  knownCommitIndex(): number {
    return committedIndex(this.#confState.voters, (id) => this.#of(id).ackedCommit)
  }

  /** The newest round of reads that a majority answered; `self` always agrees with itself. */
  confirmedRound(self: MemberId, newest: number): number {
    const acked = (id: MemberId): number => (id === self ? newest : this.#of(id).ackedRound)
    return committedIndex(this.#confState.voters, acked)
  }

  /**
   * Whether a majority, `self` included, has responded since the last call. Starts a new period.
   */
  takeQuorumActive(self: MemberId): boolean {
    const active = new Map<MemberId, boolean>()
    for (const [id, progress] of this.#progress) {
      active.set(id, id === self || progress.recentActive)
      progress.recentActive = false
    }
    return voteResult(this.#confState.voters, active) === 'won'
  }

  resetVotes(): void {
    this.#votes.clear()
  }

  /** Only a member's first vote counts. */
  recordVote(id: MemberId, granted: boolean): VoteResult {
    if (!this.#votes.has(id)) this.#votes.set(id, granted)
    return voteResult(this.#confState.voters, this.#votes)
  }

  /** Whether this member has recorded a vote from `id` in the current election. */
  hasVoted(id: MemberId): boolean {
    return this.#votes.has(id)
  }

  #of(id: MemberId): ReplicationProgress {
    const progress = this.#progress.get(id)
    assert(progress !== undefined, 'a member has no progress')
    return progress
  }
}
