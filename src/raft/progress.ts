/**
 * The leader's view of one member's log, and the flow control for that member.
 *
 *   StateProbe       searches for the last matching entry: one MsgApp per heartbeat interval
 *   StateReplicate   pipelines MsgApps up to the window; a rejection returns to StateProbe
 *   StateSnapshot    the member needs compacted entries: no MsgApp until the snapshot is
 *                    acknowledged, fails or times out
 *
 * Invariant: match < next. In StateSnapshot, next is match + 1.
 */

import { assert } from '../base/assert.ts'
import { Inflights, type WindowLimits } from './inflights.ts'
import type { Entry } from './types.ts'

export type ProgressState = 'StateProbe' | 'StateReplicate' | 'StateSnapshot'

export class ReplicationProgress {
  /** The highest index known to be durable in the member's log. */
  match: number
  /** The next index to send. */
  next: number
  state: ProgressState = 'StateProbe'
  /** The member has responded since the last quorum check. */
  recentActive = false
  /** The member last reported that it is installing a snapshot. */
  installing = false
  /** The highest commit index that was sent. */
  sentCommit = 0
  /** A read or proposal on the member waits for this commit index. */
  awaitedCommit = 0
  /** The newest round of reads whose heartbeat the member answered. */
  ackedRound = 0
  /** The commit index that the member reported. */
  ackedCommit = 0
  /** In StateSnapshot: the tick at which the member had received the whole snapshot. */
  snapshotSentTick: number | undefined
  /**
   * In StateSnapshot: the snapshot has at least this index, and the MsgApps before it ended below.
   */
  #snapshotFloor = 0
  /** A read of its next entries is in flight. That may outlast a state or a term. */
  isFetching = false
  /** The result of the last read, until all of it has been sent. */
  fetched: readonly Entry[] = []
  readonly inflights: Inflights
  #waiting = false

  constructor(match: number, next: number, limits: WindowLimits) {
    this.match = match
    this.next = next
    this.inflights = new Inflights(limits)
    this.#check()
  }

  /** Nothing more may be sent until an answer comes: to a MsgApp, a heartbeat or a snapshot. */
  get paused(): boolean {
    return this.#waiting || this.state === 'StateSnapshot'
  }

  pause(): void {
    this.#waiting = true
  }

  /** Allows another probe. */
  resume(): void {
    this.#waiting = false
  }

  /** Resets everything for a new term. */
  reset(match: number, next: number): void {
    this.match = match
    this.next = next
    this.sentCommit = 0
    this.awaitedCommit = 0
    this.ackedRound = 0
    this.ackedCommit = 0
    this.recentActive = false
    this.installing = false
    this.#enter('StateProbe')
  }

  becomeProbe(): void {
    this.probeFrom(this.match)
  }

  /** Probes with `index` as the previous entry: at least `match`, and more is a guess. */
  probeFrom(index: number): void {
    this.next = index + 1
    this.sentCommit = Math.min(this.sentCommit, this.match)
    this.#enter('StateProbe')
  }

  becomeReplicate(): void {
    this.next = this.match + 1
    this.#enter('StateReplicate')
  }

  /** In StateSnapshot: whether the member has acknowledged the snapshot. */
  get snapshotAnswered(): boolean {
    return this.match >= this.#snapshotFloor
  }

  /** `compacted` is the index before the leader's first entry. */
  becomeSnapshot(compacted: number): void {
    this.#snapshotFloor = compacted
    this.next = this.match + 1
    this.sentCommit = Math.min(this.sentCommit, this.match)
    this.#enter('StateSnapshot')
  }

  /** Records an accepted MsgApp. Returns false if the response is stale. */
  maybeUpdate(index: number): boolean {
    if (index <= this.match) return false
    this.match = index
    this.next = Math.max(this.next, index + 1)
    this.#waiting = false
    return true
  }

  /**
   * Records a rejected MsgApp whose previous entry was at `rejected`; `hint` is where the logs may
   * match. Returns false if the response is stale.
   */
  maybeDecrease(rejected: number, hint: number): boolean {
    if (this.state === 'StateSnapshot') return false
    if (this.state === 'StateReplicate') {
      if (rejected <= this.match) return false
      this.becomeProbe()
      return true
    }
    if (this.next - 1 !== rejected) return false
    this.next = Math.max(Math.min(rejected, hint + 1), this.match + 1)
    this.sentCommit = Math.min(this.sentCommit, this.next - 1)
    this.#waiting = false
    this.#check()
    return true
  }

  /** A MsgApp with `count` entries of `bytes` and this commit index has been sent. */
  sent(count: number, bytes: number, commit: number): void {
    this.sentCommit = Math.max(this.sentCommit, commit)
    if (this.state === 'StateProbe') {
      this.#waiting = true
      return
    }
    if (count === 0) return
    this.next += count
    if (this.next > (this.fetched.at(-1)?.index ?? Infinity)) this.fetched = []
    this.inflights.add(this.next - 1, bytes)
    this.#waiting = this.inflights.full
  }

  /** Whether an empty MsgApp would let the member commit more: it has entries beyond sentCommit. */
  canBumpCommit(commit: number): boolean {
    return commit > this.sentCommit && this.sentCommit < this.next - 1
  }

  get awaitsCommit(): boolean {
    return this.sentCommit < this.awaitedCommit
  }

  #enter(state: ProgressState): void {
    this.state = state
    this.#waiting = false
    this.snapshotSentTick = undefined
    this.fetched = []
    this.inflights.reset()
    this.#check()
  }

  #check(): void {
    if (this.match >= this.next) {
      assert(false, 'match must be below next', { match: this.match, next: this.next })
    }
  }
}
