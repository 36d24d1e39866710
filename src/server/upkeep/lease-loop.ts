/**
 * Drives the lessor: promotes and demotes it as leadership changes, proposes revocations of expired
 * leases and due checkpoints, and renews leases for the lease service.
 *
 *     clock ─► lessor: expired ─► revoke entries ─► applier ─► table ─► lessor: gone
 *     keep-alive ─► read index (am I still the leader?) ─► lessor.renew ─► response
 *
 * A small window of revocations is in flight, so a backlog drains as fast as the cluster commits,
 * and a client's write waits behind one window at most. Each revocation names the term that decided
 * it, so one from a deposed leader has no effect.
 */

import type { Clock, Logger } from '../../base/ports.ts'
import { ExpiryLag } from '../../lease/expiry-lag.ts'
import { LeaseClients } from '../../lease/lease-clients.ts'
import type { Lease, LeaseTable } from '../../lease/lease-table.ts'
import { Lessor, type Renewal } from '../../lease/lessor.ts'
import type { MemberId } from '../../raft/types.ts'
import type { ErrorName, Outcome } from '../errors.ts'
import type { ProposedRequest } from '../consensus/proposer.ts'
import type { ReadOutcome } from '../consensus/read-index.ts'
import type { RemainderOutcome, RenewOutcome } from '../cluster/peer-calls.ts'
import { inBackground } from '../job.ts'
import { LeaseWaits } from './lease-waits.ts'

export interface LeaseLoopPorts {
  readonly clock: Clock
  /** The clock by which leases age. */
  readonly ageClock: Clock
  readonly logger: Logger
  /** The current term if this member is the leader and has applied an entry in it. */
  readonly leadingTerm: () => number | undefined
  /** Leases that were granted before this log index do not expire. It never grows. */
  readonly heldBefore: () => number
  /** Resolves once a quorum has confirmed the leader and its committed entries are applied. */
  readonly confirmRead: () => Promise<ReadOutcome>
  /** Whether `confirmRead` is unnecessary, because this member is its own quorum and up to date. */
  readonly isConfirmed: () => boolean
  readonly propose: (request: ProposedRequest) => Promise<Outcome<object>>
  /** Called with the TTL of each granted lease. */
  readonly onGranted: (ttl: number) => void
  /** The known leader; undefined if there is none or it is this member. */
  readonly remoteLeader: () => MemberId | undefined
  /** These two call the leader. Undefined if it does not respond or no longer leads. */
  readonly renewAt: (leader: MemberId, id: bigint) => Promise<RenewOutcome | undefined>
  readonly remainingAt: (leader: MemberId, id: bigint) => Promise<RemainderOutcome | undefined>
}

export interface LeaseLoopOptions {
  readonly electionTimeoutMs: number
  /** How long a call may wait for a leader or for a revocation. */
  readonly timeoutMs: number
  /** How often the remaining TTL is saved, for leases with more than this left. */
  readonly checkpointIntervalMs: number
}

type Refusal = { readonly ok: false; readonly error: ErrorName }

export type LookupOutcome =
  | { readonly ok: true; readonly lease: Lease | undefined; readonly remainingMs: number }
  | Refusal

/** Limits the revocations in flight. A lease counts once, and once more for each of its keys. */
const REVOKE_WINDOW = 256
const REVOKE_RETRY_MS = 500
/** An unresponsive leader is retried after this long, or as soon as the leader changes. */
const ASK_RETRY_MS = 100
const CHECKPOINTS_PER_ENTRY = 1000

export class LeaseLoop {
  readonly clients: LeaseClients
  readonly #table: LeaseTable
  readonly #lessor: Lessor
  readonly #ports: LeaseLoopPorts
  readonly #options: LeaseLoopOptions
  readonly #waits = new LeaseWaits()
  readonly #lag: ExpiryLag
  /** Ends the waits that depend on the current leader. */
  readonly #asking = new Set<(answer: undefined) => void>()
  /** The used part of REVOKE_WINDOW. */
  #revoking = 0
  /** A revocation has failed since the last tick. */
  #hasRevokeFailed = false
  #checkpointInFlight = false
  #stopped = false
  #grantedCount = 0
  #revokedCount = 0
  #renewedCount = 0
  #expiredCount = 0

  constructor(table: LeaseTable, ports: LeaseLoopPorts, options: LeaseLoopOptions) {
    this.clients = new LeaseClients(ports.ageClock)
    this.#table = table
    this.#ports = ports
    this.#options = options
    this.#lag = new ExpiryLag(ports.clock, options.electionTimeoutMs)
    this.#lessor = new Lessor(table, {
      clock: ports.ageClock,
      electionTimeoutMs: options.electionTimeoutMs,
      checkpointIntervalMs: options.checkpointIntervalMs,
      lagMs: () => this.#lag.ms,
    })
    table.observe({
      onGranted: (lease) => this.#onGranted(lease),
      onRevoked: (lease) => this.#onRevoked(lease),
      onCheckpointed: (lease) => this.#lessor.onCheckpointed(lease),
    })
  }

  /** The minimum TTL in seconds. A lease must outlast a leader election. */
  get minimumTtl(): number {
    return Math.ceil((1.5 * this.#options.electionTimeoutMs) / 1000)
  }

  get grantedCount(): number {
    return this.#grantedCount
  }

  get revokedCount(): number {
    return this.#revokedCount
  }

  get renewedCount(): number {
    return this.#renewedCount
  }

  /** The number of leases that this member revoked because they expired. */
  get expiredCount(): number {
    return this.#expiredCount
  }

  /** On the leader: whether any lease may be past its deadline but not yet revoked. */
  get hasExpired(): boolean {
    return this.#lessor.hasExpired
  }

  /** Called after entries were applied or the leader changed. */
  onAdvanced(): void {
    this.#lessor.holdBefore(this.#ports.heldBefore())
    const term = this.#ports.leadingTerm()
    if (term === this.#lessor.epoch) return
    if (this.#lessor.epoch !== undefined) this.#lessor.demote()
    if (term !== undefined) this.#promote(term)
    this.#waits.wakeAll()
  }

  /** Runs on every heartbeat. `afterMs` is the planned time since the previous tick. */
  tick(afterMs: number, lateMs: number): void {
    if (this.#stopped) return
    this.onAdvanced()
    this.#lag.tick(afterMs, lateMs)
    this.#hasRevokeFailed = false
    this.#lessor.startTimers()
    this.#revokeExpired()
    this.#saveRemaining()
    this.#waits.expire(this.#ports.clock.nowMs())
  }

  /** Replaces `tick` while a test has paused an embedded server, whose leases keep aging. */
  skipTick(afterMs: number, lateMs: number): void {
    this.#lag.tick(afterMs, lateMs)
  }

  /** Whether `tick` has no work for the next `ms`, provided that no entry is applied. */
  mayRest(ms: number): boolean {
    const isBusy = this.#revoking > 0 || this.#checkpointInFlight || !this.#waits.isEmpty
    return !isBusy && this.#lessor.nextMs > this.#ports.ageClock.nowMs() + ms
  }

  /** Fails pending calls and stops expiring leases. */
  stop(): void {
    this.#stopped = true
    this.#waits.stop()
  }

  /** Called when another member becomes the leader, or the leader is lost. */
  onLeader(): void {
    this.#waits.wake('leadership')
    for (const giveUp of this.#asking) giveUp(undefined)
    this.#asking.clear()
  }

  /**
   * Resets the lease to its full TTL, here or on the leader. An expired lease is not renewed: it is
   * revoked ahead of all others, and the call waits for that.
   */
  renew(id: bigint): Promise<RenewOutcome> {
    return this.#runOnLeader(
      (leader) => this.#ports.renewAt(leader, id),
      (deadlineMs) => this.#renewHere(id, deadlineMs),
    )
  }

  /** Returns the lease's TTL if it could be renewed without a wait. Otherwise call `renew`. */
  renewAtOnce(id: bigint): number | undefined {
    if (!this.#ports.isConfirmed()) return undefined
    const renewal = this.#lessor.renew(id)
    if (!renewal.ok || renewal.mustClearCheckpoint) return undefined
    this.#renewedCount++
    return renewal.lease.ttl
  }

  /** Handles a renewal forwarded by another member. Gives 'not-leader' unless this one leads. */
  renewForMember(id: bigint): Promise<RenewOutcome> {
    return this.#renewHere(id, this.#deadline())
  }

  /** Returns the lease and its remaining time, according to the confirmed leader. */
  async lookUp(id: bigint): Promise<LookupOutcome> {
    const outcome = await this.#ports.confirmRead()
    if (outcome !== 'ready') return { ok: false, error: outcome }
    const remainder = await this.#runOnLeader(
      (leader) => this.#ports.remainingAt(leader, id),
      (deadlineMs) => this.#remainingHere(id, deadlineMs),
    )
    const lease = this.#table.get(id)
    if (remainder.ok) return { ok: true, lease, remainingMs: remainder.remainingMs }
    if (remainder.error !== 'lease-not-found') return remainder
    return { ok: true, lease: undefined, remainingMs: 0 }
  }

  remainingForMember(id: bigint): Promise<RemainderOutcome> {
    return this.#remainingHere(id, this.#deadline())
  }

  #deadline(): number {
    return this.#ports.clock.nowMs() + this.#options.timeoutMs
  }

  async #runOnLeader<Answer extends { readonly ok: true }>(
    askLeader: (leader: MemberId) => Promise<Answer | Refusal | undefined>,
    answerHere: (deadlineMs: number) => Promise<Answer | Refusal>,
  ): Promise<Answer | Refusal> {
    const { clock, remoteLeader } = this.#ports
    const deadlineMs = this.#deadline()
    for (;;) {
      const leader = remoteLeader()
      const answer = await (leader === undefined
        ? answerHere(deadlineMs)
        : this.#whileLeading(askLeader(leader)))
      if (answer !== undefined && (answer.ok || answer.error !== 'not-leader')) return answer
      if (clock.nowMs() >= deadlineMs) return { ok: false, error: 'timeout' }
      if (remoteLeader() !== leader) continue
      const retryMs = Math.min(deadlineMs, clock.nowMs() + ASK_RETRY_MS)
      if ((await this.#waits.wait('leadership', retryMs)) === 'stopped') {
        return { ok: false, error: 'stopped' }
      }
    }
  }

  /** Gives undefined as soon as the leader changes. A frozen one would outlast the lease. */
  #whileLeading<Answer>(asked: Promise<Answer>): Promise<Answer | undefined> {
    return new Promise((resolve, reject) => {
      this.#asking.add(resolve)
      asked.then((answer) => {
        this.#asking.delete(resolve)
        resolve(answer)
      }, reject)
    })
  }

  async #renewHere(id: bigint, deadlineMs: number): Promise<RenewOutcome> {
    for (;;) {
      const pending = this.#lag.onArrived()
      const refusal = await this.#confirm(deadlineMs)
      this.#lag.onSettled(pending)
      // Even without a confirmation: the client is alive, and a later deadline breaks no promise.
      const renewal = this.#lessor.renew(id)
      if (refusal !== undefined) return { ok: false, error: refusal }
      if (renewal.ok) return this.#finishRenewal(renewal)
      if (renewal.error === 'lease-not-found') return { ok: false, error: renewal.error }
      if (renewal.error === 'not-primary') continue
      if (this.#lessor.takeAhead(renewal.lease)) this.#startRevoke(renewal.lease)
      const why = await this.#waits.wait(renewal.lease, deadlineMs)
      if (why !== 'changed') return { ok: false, error: why }
    }
  }

  async #remainingHere(id: bigint, deadlineMs: number): Promise<RemainderOutcome> {
    for (;;) {
      const refusal = await this.#confirm(deadlineMs)
      if (refusal !== undefined) return { ok: false, error: refusal }
      if (this.#lessor.epoch === undefined) continue
      const lease = this.#table.get(id)
      if (lease === undefined) return { ok: false, error: 'lease-not-found' }
      return { ok: true, remainingMs: this.#lessor.remainingMs(lease) }
    }
  }

  /** Lists the leases that this member knows; on the leader, ordered by expiry. */
  list(): Lease[] {
    return this.#lessor.byExpiry()
  }

  #onGranted(lease: Lease): void {
    this.#grantedCount++
    this.#ports.onGranted(lease.ttl)
    this.#lessor.onGranted(lease)
  }

  #onRevoked(lease: Lease): void {
    this.#revokedCount++
    this.#lessor.onRevoked(lease)
    this.clients.onRevoked(lease)
    this.#waits.wake(lease)
  }

  #promote(term: number): void {
    this.#lessor.promote(term)
    this.#ports.logger.info('promoted the lessor', { term, leases: this.#table.size })
  }

  /**
   * Resolves with undefined if this member may act as the leader; the lessor knows whether it still
   * is. A confirmation proves nothing if the process was paused for an election timeout in the
   * meantime. A running leader steps down by itself when it loses its majority.
   */
  async #confirm(deadlineMs: number): Promise<ErrorName | undefined> {
    const { clock, confirmRead } = this.#ports
    for (;;) {
      if (this.#ports.remoteLeader() !== undefined) return 'not-leader'
      if (this.#lessor.epoch === undefined) {
        const why = await this.#waits.wait('leadership', deadlineMs)
        if (why !== 'changed') return why
        continue
      }
      const pausedMs = this.#lag.pausedMs
      const outcome = await this.#whileLeading(confirmRead())
      if (outcome === undefined) continue
      if (outcome !== 'ready') return outcome
      const isFresh = this.#lag.pausedMs - pausedMs < this.#options.electionTimeoutMs
      if (isFresh && this.#lessor.epoch !== undefined) return undefined
      if (clock.nowMs() >= deadlineMs) return 'timeout'
    }
  }

  async #finishRenewal({
    lease,
    mustClearCheckpoint,
  }: Extract<Renewal, { ok: true }>): Promise<RenewOutcome> {
    if (mustClearCheckpoint) {
      const outcome = await this.#proposeRemaining([{ lease, remainingTtl: 0 }])
      if (!outcome.ok) return outcome
      // It may have been revoked in the meantime.
      if (this.#table.get(lease.id) !== lease) return { ok: false, error: 'lease-not-found' }
    }
    this.#renewedCount++
    return { ok: true, ttl: lease.ttl }
  }

  /** After a failure it waits for the next tick, or it would run through the whole backlog. */
  #revokeExpired(): void {
    if (this.#stopped || this.#hasRevokeFailed) return
    while (this.#revoking < REVOKE_WINDOW) {
      const [lease] = this.#lessor.takeExpired(1)
      if (lease === undefined) return
      this.#startRevoke(lease)
    }
  }

  #startRevoke(lease: Lease): void {
    inBackground('lease expiry', this.#revoke(lease))
  }

  async #revoke({ id: lease, grantIndex, keys }: Lease): Promise<void> {
    const term = this.#lessor.epoch ?? 0
    const weight = 1 + keys.size
    this.#revoking += weight
    const value = { lease, term, grantIndex }
    const outcome = await this.#ports.propose({ case: 'leaseRevoke', value })
    this.#revoking -= weight
    if (outcome.ok) this.#expiredCount++
    else this.#onRevokeFailed(lease, grantIndex, outcome.error)
    this.#revokeExpired()
  }

  /** Retries the revocation, unless the lease is already gone. */
  #onRevokeFailed(id: bigint, grantIndex: number, error: ErrorName): void {
    if (error === 'lease-not-found' || error === 'stopped') return
    if (!this.#hasRevokeFailed) {
      this.#ports.logger.warn('failed to revoke lease', { 'lease-id': leaseText(id), error })
    }
    this.#hasRevokeFailed = true
    const lease = this.#table.get(id)
    if (lease?.grantIndex === grantIndex) this.#lessor.retryExpired(lease, REVOKE_RETRY_MS)
  }

  #saveRemaining(): void {
    if (this.#checkpointInFlight || this.#lessor.epoch === undefined) return
    const due = this.#lessor.takeCheckpoints(CHECKPOINTS_PER_ENTRY)
    if (due.length === 0) return
    this.#checkpointInFlight = true
    const saved = this.#proposeRemaining(due).then(() => (this.#checkpointInFlight = false))
    inBackground('the lease checkpoint', saved)
  }

  #proposeRemaining(
    remaining: readonly { readonly lease: Lease; readonly remainingTtl: number }[],
  ): Promise<Outcome<object>> {
    const term = this.#lessor.epoch ?? 0
    const leases = remaining.map(({ lease: { id: lease, grantIndex }, remainingTtl }) => ({
      lease,
      grantIndex,
      remainingTtl,
    }))
    return this.#ports.propose({ case: 'leaseCheckpoint', value: { term, leases } })
  }
}

/** Formats a lease id as etcd does: hexadecimal, two's complement. */
function leaseText(id: bigint): string {
  return BigInt.asUintN(64, id).toString(16).padStart(16, '0')
}
