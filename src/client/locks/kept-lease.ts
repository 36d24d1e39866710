/**
 * A lease that renews itself, and that is given up before the server can have ended it.
 *
 * The server starts the TTL at some moment between our request and its response. So the deadline
 * counts from when the last confirmed request was sent, however late the response came.
 */

import type { LeaseGrantResponse } from '../../codec/etcdserverpb.ts'
import { ClientError } from '../client-error.ts'
import type { EtcdClient } from '../etcd-client.ts'
import type { LeaseRenewals } from '../lease-renewals.ts'
import { isTemporary, retryPauseMs } from '../retry-policy.ts'
import { checkedController } from '../signals.ts'
import type { AlarmClock } from './alarm-clock.ts'

/** The rest of the TTL allows for clock drift and a late timer, and gives the work time to stop. */
const TRUSTED_SHARE = 0.9
const RENEWAL_SHARE = 1 / 3
/** A renewal on a frozen member must leave time to try others before the deadline. */
const ATTEMPT_SHARE = 1 / 4

export interface KeptLeaseParts {
  readonly client: Pick<EtcdClient, 'serverCount'>
  readonly renewals: Pick<LeaseRenewals, 'request'>
  readonly clock: AlarmClock
  /** Limits one request. */
  readonly timeoutMs: number
}

type Grant = Pick<LeaseGrantResponse, 'id' | 'ttl'>

export class KeptLease {
  readonly id: bigint
  readonly #parts: KeptLeaseParts
  readonly #ended = checkedController(() => this.checkDeadline())
  /** Aborts with a ClientError. Its cause, if any, is the failure of the last renewal. */
  readonly signal: AbortSignal = this.#ended.signal
  #isAbandoned = false
  #ttlMs = 0
  #deadlineMs = 0
  #failures = 0
  #lastFailure: unknown
  #cancelDeadline = (): void => undefined
  #cancelRenewal = (): void => undefined

  /**
   * Asks a second time if the first grant was slow, as when it had to find a member: that lease
   * might be past its deadline already. It has no keys, and expires by itself.
   */
  static async grant(parts: KeptLeaseParts, request: () => Promise<Grant>): Promise<KeptLease> {
    const sentMs = parts.clock.nowMs()
    const grant = await request()
    const nowMs = parts.clock.nowMs()
    if (nowMs - sentMs < grant.ttl * 1000 * RENEWAL_SHARE)
      return new KeptLease(parts, grant, sentMs)
    return new KeptLease(parts, await request(), nowMs)
  }

  private constructor(parts: KeptLeaseParts, { id, ttl }: Grant, sentMs: number) {
    this.id = id
    this.#parts = parts
    this.#extend(sentMs, ttl)
  }

  /** Stops the renewals and aborts the signal. The first reason stays. */
  abandon(reason: string, cause?: unknown): void {
    if (this.#isAbandoned) return
    this.#isAbandoned = true
    this.#cancelDeadline()
    this.#cancelRenewal()
    this.#ended.abort(new ClientError('ERR_LEASE_LOST', reason, cause))
  }

  checkDeadline(): void {
    if (this.#parts.clock.nowMs() < this.#deadlineMs) return
    this.abandon('the lease was not renewed in time', this.#lastFailure)
  }

  #extend(sentMs: number, ttl: number): void {
    this.#ttlMs = ttl * 1000
    this.#deadlineMs = sentMs + this.#ttlMs * TRUSTED_SHARE
    this.#failures = 0
    this.#lastFailure = undefined
    this.#cancelDeadline()
    this.#cancelDeadline = this.#parts.clock.at(this.#deadlineMs, () => this.checkDeadline())
    this.#renewAt(sentMs + this.#ttlMs * RENEWAL_SHARE)
  }

  #renewAt(timeMs: number): void {
    this.#cancelRenewal = this.#parts.clock.at(timeMs, () => {
      // After a long pause, a renewal would only keep the next holder waiting.
      if (!this.signal.aborted) void this.#renew()
    })
  }

  async #renew(): Promise<void> {
    const { client, clock, renewals, timeoutMs } = this.#parts
    const limitMs = Math.min(timeoutMs, this.#ttlMs * ATTEMPT_SHARE)
    const sentMs = clock.nowMs()
    try {
      const { ttl } = await renewals.request(this.id, limitMs)
      if (this.signal.aborted) return
      if (ttl > 0) this.#extend(sentMs, ttl)
      else this.abandon('the lease has expired or was revoked')
    } catch (error) {
      if (this.signal.aborted) return
      if (!isTemporary(error)) return this.abandon('the lease cannot be renewed', error)
      this.#lastFailure = error
      this.#renewAt(clock.nowMs() + retryPauseMs(++this.#failures, client.serverCount))
    }
  }
}
