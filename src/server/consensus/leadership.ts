/** Transfers leadership and waits for the new leader. */

import type { Clock } from '../../base/ports.ts'
import { NO_MEMBER, type MemberId } from '../../raft/types.ts'
import type { RaftNode } from './raft-node.ts'
import type { ErrorName } from '../errors.ts'

export type TransferOutcome =
  | { readonly ok: true }
  | { readonly ok: false; readonly error: ErrorName }

export class Leadership {
  readonly #raftNode: RaftNode
  readonly #clock: Clock
  /** Both this class and Raft abandon a transfer after this long. */
  readonly #electionTimeoutMs: number
  /** Returns the term of the last entry applied on this member. */
  readonly #appliedTerm: () => number
  readonly #waiters = new Set<{ readonly deadlineMs: number; readonly wake: () => void }>()
  #isStopped = false

  constructor(
    raftNode: RaftNode,
    clock: Clock,
    electionTimeoutMs: number,
    appliedTerm: () => number,
  ) {
    this.#raftNode = raftNode
    this.#clock = clock
    this.#electionTimeoutMs = electionTimeoutMs
    this.#appliedTerm = appliedTerm
  }

  /** Resolves when `id` is known to lead, or with an error if the transfer fails. */
  async transferTo(id: MemberId): Promise<TransferOutcome> {
    if (this.#raftNode.leader === id) return { ok: true }
    const started = this.#raftNode.transferLeadership(id)
    if (!started.ok) {
      const error = started.error === 'not-leader' ? 'not-leader' : 'bad-leader-transferee'
      return { ok: false, error }
    }
    const deadlineMs = this.#clock.nowMs() + this.#electionTimeoutMs
    while (this.#raftNode.leader !== id) {
      if (this.#isStopped) return { ok: false, error: 'stopped' }
      if (this.#clock.nowMs() >= deadlineMs) return { ok: false, error: 'transfer-timeout' }
      await this.#nextChange(deadlineMs)
    }
    return { ok: true }
  }

  /**
   * If this member leads or is a candidate, waits up to `limitMs` until another member leads and
   * has committed an entry. Until then the cluster may need this member's responses and its
   * machine's CPU. Returns false if no member took over.
   */
  async handOver(reason: string, limitMs: number): Promise<boolean> {
    const deadlineMs = this.#clock.nowMs() + limitMs
    if (!this.#raftNode.mayLead) return true
    while (!this.#hasSuccessor) {
      const isAsked = !this.#raftNode.isLeader || this.#raftNode.isHandingOver
      if (!isAsked && this.#raftNode.handOver(reason) === 'alone') return false
      if (this.#isStopped || this.#clock.nowMs() >= deadlineMs) return false
      // The chosen member may be down, so try another one a tick later.
      await this.#nextChange(this.#clock.nowMs())
    }
    return true
  }

  get #hasSuccessor(): boolean {
    const { leader, memberId, term } = this.#raftNode
    return leader !== memberId && leader !== NO_MEMBER && this.#appliedTerm() === term
  }

  /** Runs when the known leader changes, and after entries are applied. */
  onChange(): void {
    for (const waiter of this.#waiters) this.#wake(waiter)
  }

  /** Runs at every heartbeat. */
  tick(): void {
    const nowMs = this.#clock.nowMs()
    for (const waiter of this.#waiters) if (waiter.deadlineMs <= nowMs) this.#wake(waiter)
  }

  /** Ends all pending waits. */
  stop(): void {
    this.#isStopped = true
    for (const waiter of this.#waiters) this.#wake(waiter)
  }

  #nextChange(deadlineMs: number): Promise<void> {
    return new Promise((wake) => this.#waiters.add({ deadlineMs, wake }))
  }

  #wake(waiter: { readonly deadlineMs: number; readonly wake: () => void }): void {
    this.#waiters.delete(waiter)
    waiter.wake()
  }
}
