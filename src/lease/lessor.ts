/**
 * The lessor decides when leases expire. The lease table is replicated, but only the leader has
 * deadlines, and it drops them when it steps down. An expired lease is returned to the caller,
 * which proposes its revocation; the lease exists until that is applied.
 *
 *                       promote(epoch)
 *          demoted ───────────────────────► primary      all deadlines restart
 *                  ◄───────────────────────
 *                           demote
 *
 * Invariants: a demoted lessor has no deadlines and expires nothing; a finite deadline never
 * moves earlier; a lease that was reported as expired is never renewed. A queue entry may be
 * earlier than the real time and is corrected when it comes due, so a renewal does not have to
 * reorder a queue.
 */

import { assert, failStop } from '../base/assert.ts'
import { Heap } from '../base/heap.ts'
import type { Clock } from '../base/ports.ts'
import type { Lease, LeaseObserver, LeaseTable } from './lease-table.ts'

/**
 * About 20 ms of work. Starting every timer at once would delay the first renewals after an
 * election.
 */
export const TIMERS_PER_SLICE = 10_000

export interface LessorOptions {
  readonly clock: Clock
  /** A new leader extends every lease by this much. */
  readonly electionTimeoutMs: number
  /** How often the remaining TTL is saved, for leases with more than this left. */
  readonly checkpointIntervalMs: number
  /** How long after its deadline a lease counts as expired; see `expiry-lag.ts`. Defaults to 0. */
  readonly lagMs?: () => number
}

export type Renewal =
  | {
      readonly ok: true
      readonly lease: Lease
      /**
       * A checkpoint of the old remaining TTL is in the log or has been proposed. The caller must
       * clear it with a proposal before it responds, or the next leader would expire the lease too
       * early.
       */
      readonly mustClearCheckpoint: boolean
    }
  | { readonly ok: false; readonly error: 'not-primary' }
  | { readonly ok: false; readonly error: 'lease-not-found' }
  /** The lease is about to be revoked, unless this member loses leadership first. */
  | { readonly ok: false; readonly error: 'expired'; readonly lease: Lease }

/** A remaining TTL that should be proposed as a lease checkpoint. */
export interface DueCheckpoint {
  readonly lease: Lease
  /** Whole seconds, rounded up. */
  readonly remainingTtl: number
}

interface QueueNode {
  readonly term: LeaseTimer
  rank: number
  slot: number
}

/** A lease's timers under this leader. */
class LeaseTimer {
  readonly lease: Lease
  readonly expiry: QueueNode
  readonly checkpoint: QueueNode
  deadlineMs: number
  mayBeCheckpointed: boolean
  /** It was reported as expired, so its revocation may have been proposed. */
  isExpired = false

  constructor(lease: Lease, deadlineMs: number) {
    this.lease = lease
    this.expiry = { term: this, rank: deadlineMs, slot: -1 }
    this.checkpoint = { term: this, rank: 0, slot: -1 }
    this.deadlineMs = deadlineMs
    this.mayBeCheckpointed = lease.remainingTtl > 0
  }
}

export class Lessor implements LeaseObserver {
  readonly #table: LeaseTable
  readonly #options: LessorOptions
  readonly #terms: Map<Lease, LeaseTimer>
  readonly #expiryQueue: Heap<QueueNode>
  readonly #checkpointQueue: Heap<QueueNode>
  #epoch: number | undefined
  #promotedMs = 0
  /** The leases that may still lack a timer under this leader. */
  #unstarted: Iterator<Lease, undefined> | undefined
  #heldBefore = 0

  /** The caller must forward the table's observer events to the lessor. */
  constructor(table: LeaseTable, options: LessorOptions) {
    this.#table = table
    this.#options = options
    this.#terms = new Map()
    this.#expiryQueue = new Heap()
    this.#checkpointQueue = new Heap()
    this.#epoch = undefined
  }

  /** The leader's term that the deadlines belong to; undefined while demoted. */
  get epoch(): number | undefined {
    return this.#epoch
  }

  /** Whether any lease may be past its deadline but not yet revoked. */
  get hasExpired(): boolean {
    if (this.#unstarted !== undefined) return true
    const nowMs = this.#options.clock.nowMs()
    for (const { deadlineMs } of this.#terms.values()) if (deadlineMs <= nowMs) return true
    return false
  }

  /** The earliest time at which an expiry or checkpoint can be due; Infinity if none is queued. */
  get nextMs(): number {
    if (this.#unstarted !== undefined) return this.#promotedMs
    const expiryMs = this.#expiryQueue.first?.rank ?? Infinity
    return Math.min(expiryMs, this.#checkpointQueue.first?.rank ?? Infinity)
  }

  /**
   * Starts every lease's timer from its last checkpoint or its full TTL, plus an election timeout.
   * Call this only after all entries of earlier terms are applied, and then `startTimers` on every
   * tick.
   */
  promote(epoch: number): void {
    assert(this.#epoch === undefined, 'only a demoted lessor is promoted')
    this.#epoch = epoch
    this.#promotedMs = this.#options.clock.nowMs()
    this.#unstarted = this.#table.all()
    this.startTimers()
  }

  /** Continues a promotion. A timer counts from the promotion, however late it is made. */
  startTimers(limit = TIMERS_PER_SLICE): void {
    for (let count = 0; count < limit && this.#unstarted !== undefined; count++) {
      const { value: lease } = this.#unstarted.next()
      if (lease === undefined) this.#unstarted = undefined
      else this.#termOf(lease)
    }
  }

  /**
   * Leases that were granted before this log index get no deadline. Call it before `promote`. When
   * the index falls, the leases that it releases start as they do under a new leader.
   */
  holdBefore(index: number): void {
    if (index === this.#heldBefore) return
    this.startTimers(Infinity)
    this.#heldBefore = index
    for (const { lease, deadlineMs } of [...this.#terms.values()]) {
      if (deadlineMs !== Infinity) continue
      this.onRevoked(lease)
      this.#start(lease, this.#options.clock.nowMs(), this.#options.electionTimeoutMs)
    }
  }

  /** Forgets all deadlines. */
  demote(): void {
    this.#epoch = undefined
    this.#unstarted = undefined
    this.#expiryQueue.clear()
    this.#checkpointQueue.clear()
    this.#terms.clear()
  }

  onGranted(lease: Lease): void {
    if (this.#epoch !== undefined) this.#start(lease, this.#options.clock.nowMs(), 0)
  }

  onRevoked(lease: Lease): void {
    const term = this.#terms.get(lease)
    if (term === undefined) return
    this.#terms.delete(lease)
    if (this.#expiryQueue.has(term.expiry)) this.#expiryQueue.remove(term.expiry)
    if (this.#checkpointQueue.has(term.checkpoint)) this.#checkpointQueue.remove(term.checkpoint)
  }

  onCheckpointed(lease: Lease): void {
    const term = this.#terms.get(lease)
    if (term !== undefined) term.mayBeCheckpointed = lease.remainingTtl > 0
  }

  renew(id: bigint): Renewal {
    if (this.#epoch === undefined) return { ok: false, error: 'not-primary' }
    const lease = this.#table.get(id)
    if (lease === undefined || lease.isUnrenewable) return { ok: false, error: 'lease-not-found' }
    const term = this.#termOf(lease)
    const nowMs = this.#options.clock.nowMs()
    if (this.#checkExpired(term, nowMs)) return { ok: false, error: 'expired', lease }
    // Right after a promotion, a lease may have more time left than a renewal would give it.
    term.deadlineMs = Math.max(term.deadlineMs, nowMs + lease.ttl * 1000)
    failStop('the leases', () => this.#queueCheckpoint(term))
    return { ok: true, lease, mustClearCheckpoint: term.mayBeCheckpointed }
  }

  /** Milliseconds until the deadline; zero or less once the lease has expired. Primary only. */
  remainingMs(lease: Lease): number {
    const term = this.#termOf(lease)
    if (term.deadlineMs === Infinity) return lease.ttl * 1000
    const nowMs = this.#options.clock.nowMs()
    const leftMs = term.deadlineMs - nowMs
    return this.#checkExpired(term, nowMs) ? leftMs : Math.max(leftMs, 1)
  }

  /** Returns all leases, earliest deadline first; in grant order while demoted. */
  byExpiry(): Lease[] {
    if (this.#epoch === undefined) return [...this.#table.all()]
    failStop('the leases', () => this.startTimers(Infinity))
    const terms = Array.from(this.#terms.values()).sort((a, b) => a.deadlineMs - b.deadlineMs)
    return terms.map(({ lease }) => lease)
  }

  /**
   * Returns up to `limit` expired leases, earliest first. Each is returned only once, unless
   * `retryExpired` queues it again.
   */
  takeExpired(limit: number): Lease[] {
    const upToMs = this.#expiredUpTo(this.#options.clock.nowMs())
    const taken: Lease[] = []
    while (taken.length < limit) {
      const node = this.#expiryQueue.first
      if (node === undefined || node.rank > upToMs) break
      const { lease, deadlineMs } = node.term
      if (deadlineMs > upToMs) {
        this.#expiryQueue.setRank(node, deadlineMs)
        continue
      }
      this.#expiryQueue.remove(node)
      node.term.isExpired = true
      taken.push(lease)
    }
    return taken
  }

  /** Takes a lease that `renew` found expired ahead of its turn. False if it is already taken. */
  takeAhead(lease: Lease): boolean {
    const { expiry } = this.#termOf(lease)
    if (!this.#expiryQueue.has(expiry)) return false
    this.#expiryQueue.remove(expiry)
    return true
  }

  /** Queues an expired lease again after `delayMs`, because its revocation failed. */
  retryExpired(lease: Lease, delayMs: number): void {
    const term = this.#terms.get(lease)
    if (term === undefined || this.#expiryQueue.has(term.expiry)) return
    term.expiry.rank = this.#options.clock.nowMs() + delayMs
    this.#expiryQueue.push(term.expiry)
  }

  /** Returns up to `limit` leases that are due for a checkpoint, and schedules their next one. */
  takeCheckpoints(limit: number): DueCheckpoint[] {
    const nowMs = this.#options.clock.nowMs()
    const taken: DueCheckpoint[] = []
    while (taken.length < limit) {
      const node = this.#checkpointQueue.first
      if (node === undefined || node.rank > nowMs) break
      const { term } = node
      const remainingTtl = Math.ceil((term.deadlineMs - nowMs) / 1000)
      this.#checkpointQueue.remove(node)
      this.#queueCheckpoint(term)
      if (remainingTtl <= 0 || remainingTtl >= term.lease.ttl) continue
      term.mayBeCheckpointed = true
      taken.push({ lease: term.lease, remainingTtl })
    }
    return taken
  }

  #checkExpired(term: LeaseTimer, nowMs: number): boolean {
    term.isExpired ||= term.deadlineMs <= nowMs && term.deadlineMs <= this.#expiredUpTo(nowMs)
    return term.isExpired
  }

  #expiredUpTo(nowMs: number): number {
    return nowMs - (this.#options.lagMs?.() ?? 0)
  }

  #start(lease: Lease, fromMs: number, electionTimeoutMs: number): LeaseTimer {
    const { remainingTtl, ttl } = lease
    const seconds = remainingTtl > 0 ? remainingTtl : ttl
    const deadlineMs = fromMs + seconds * 1000 + electionTimeoutMs
    const term = new LeaseTimer(lease, lease.grantIndex < this.#heldBefore ? Infinity : deadlineMs)
    this.#terms.set(lease, term)
    this.#expiryQueue.push(term.expiry)
    this.#queueCheckpoint(term)
    return term
  }

  /** Skips a lease that would expire before its next checkpoint. */
  #queueCheckpoint(term: LeaseTimer): void {
    if (this.#checkpointQueue.has(term.checkpoint)) return
    const { clock, checkpointIntervalMs } = this.#options
    const nowMs = clock.nowMs()
    if (term.deadlineMs - nowMs <= checkpointIntervalMs) return
    term.checkpoint.rank = nowMs + checkpointIntervalMs
    this.#checkpointQueue.push(term.checkpoint)
  }

  #termOf(lease: Lease): LeaseTimer {
    const term = this.#terms.get(lease)
    if (term !== undefined) return term
    assert(this.#unstarted !== undefined, 'under a primary lessor every lease has a deadline')
    return this.#start(lease, this.#promotedMs, this.#options.electionTimeoutMs)
  }
}
