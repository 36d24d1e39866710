/**
 * Keeps an instance listed while it is wanted and this process is alive. It works in rounds: each
 * reads the keys, corrects them, and waits for a change of the keys, the check result or the lease.
 */

import { reasonOf } from '../../base/reason.ts'
import { withNeededPermission } from '../../client/transport/client-call.ts'
import type { EtcdClient } from '../../client/etcd-client.ts'
import { LeaseRenewals } from '../../client/leases/lease-renewals.ts'
import { Namespace } from '../../client/library/namespace.ts'
import { MONOTONIC_CLOCK } from '../../client/time/alarm-clock.ts'
import { KeptLease, type KeptLeaseParts } from '../../client/leases/kept-lease.ts'
import { isRefusal } from '../../client/errors/refusals.ts'
import { RetryPauses } from '../../client/retries/retry-pauses.ts'
import { onAbort, sleep, unlessAborted } from '../../client/time/signals.ts'
import { watchUntilBreak, type ResumableWatch } from '../../client/watches/watch.ts'
import { valueOfCheck, type CheckResult } from '../check-results.ts'
import { valueOfInstance, type InstanceFields } from '../service-instance.ts'
import { checkKeyOf } from '../service-keys.ts'
import { InstanceKeys } from './instance-keys.ts'

export interface RegisteredInstance {
  readonly key: string
  /** Called in each round, because the host may be unknown until a server is reachable. */
  readonly fields: () => Promise<InstanceFields>
}

export interface RegistrationEvents {
  /** Called when this process gains or loses the entry. */
  readonly onListed: (isListed: boolean) => void
  /** Called when the instance turns out to be disabled, and when it is enabled again. */
  readonly onDisabled?: (isDisabled: boolean) => void
  /** Called once for each reason that a step fails. All steps but the final revoke are retried. */
  readonly onProblem: (reason: string) => void
}

const CLOSE_LIMIT_MS = 1000
const RENEWAL_LIMIT_MS = 5000
/** Shorter rounds back off, whether they fail or another program keeps undoing them. */
const STEADY_MS = 1000
const DISPLACED = 'another process has registered the same id; this one takes over when it leaves'

export class Registration {
  readonly #client: EtcdClient
  readonly #leaseParts: KeptLeaseParts
  readonly #instance: RegisteredInstance
  readonly #keys: InstanceKeys
  readonly #permission: string
  readonly #ttl: number
  readonly #events: RegistrationEvents
  readonly #pauses: RetryPauses
  readonly #problems = { lease: '', keys: '' }
  /** Callers that wait for the next attempt. */
  readonly #waiters: (() => void)[] = []
  #lease: KeptLease | undefined
  #check: CheckResult | undefined
  #isWanted = false
  #isListed = false
  #isDisabled = false
  /** Aborting it starts the next round as soon as the current one has written. */
  #round = new AbortController()
  #running: Promise<void> | undefined
  #closing: Promise<void> | undefined

  /** `ttl` is the number of seconds that the key outlives this process. */
  constructor(
    client: EtcdClient,
    instance: RegisteredInstance,
    ttl: number,
    events: RegistrationEvents,
    { names = new Namespace(), clock = MONOTONIC_CLOCK } = {},
  ) {
    this.#client = client
    this.#pauses = new RetryPauses(client, { steadyMs: STEADY_MS, nowMs: () => clock.nowMs() })
    this.#leaseParts = {
      client,
      renewals: new LeaseRenewals(client, RENEWAL_LIMIT_MS),
      clock,
      timeoutMs: RENEWAL_LIMIT_MS,
      onRenewed: () => this.#report('lease', ''),
      onFailure: (error) => {
        this.#report('lease', reasonOf(error))
        // The watch takes much longer to notice a frozen member.
        this.#round.abort()
      },
    }
    const { key } = instance
    this.#keys = new InstanceKeys(client.kv, names.key(key), names.key(checkKeyOf(key)))
    this.#permission = `write on the key ${Buffer.from(names.key(key), 'latin1').toString()}`
    this.#instance = instance
    this.#ttl = ttl
    this.#events = events
  }

  /** Lists an instance that has no check. Resolves after the first attempt. */
  list(): Promise<void> {
    this.#isWanted = true
    return this.#nextAttempt()
  }

  /** Lists the instance while its check passes. Resolves after the first attempt. */
  follow(check: CheckResult): Promise<void> {
    this.#check = check
    this.#isWanted = check.status === 'passing'
    return this.#nextAttempt()
  }

  /** Removes the entry until the next `list` or `follow`. Resolves after the first attempt. */
  unlist(): Promise<void> {
    this.#isWanted = false
    return this.#nextAttempt()
  }

  /**
   * Removes the keys immediately. If no server responds soon, they expire with their lease, so that
   * an exiting process does not have to wait.
   */
  close(): Promise<void> {
    return (this.#closing ??= this.#close())
  }

  async #close(): Promise<void> {
    this.#round.abort()
    this.#lease?.abandon('the registration is closed')
    for (const resolve of this.#waiters.splice(0)) resolve()
    const late = new AbortController()
    await Promise.race([this.#leave(), sleep(CLOSE_LIMIT_MS, late.signal)])
    late.abort()
    void this.#client.shutDown()
  }

  async #leave(): Promise<void> {
    await this.#running
    await this.#revoke().catch((error: unknown) => {
      this.#report('lease', `it will be removed when its lease expires: ${reasonOf(error)}`)
    })
    await this.#client.close()
  }

  #nextAttempt(): Promise<void> {
    return new Promise((resolve) => {
      if (this.#closing) return resolve()
      this.#waiters.push(resolve)
      this.#round.abort()
      this.#running ??= this.#run()
    })
  }

  async #run(): Promise<void> {
    while (!this.#closing) {
      this.#round = new AbortController()
      const { signal } = this.#round
      const waiters = this.#waiters.splice(0)
      const watches = await this.#reconcile().catch((error: unknown) => this.#fail(error))
      for (const resolve of waiters) resolve()
      if (watches && !signal.aborted) {
        // If the watch fails for a lasting reason, the next read reports it.
        await unlessAborted(this.#nextChange(watches, signal), signal).catch(() => undefined)
      }
      if (!signal.aborted) await this.#pause(signal)
    }
  }

  async #reconcile(): Promise<ResumableWatch[]> {
    while (!this.#closing) {
      if (this.#lease?.abandoned.aborted) await this.#revoke()
      const lease = (this.#lease ??= await this.#grant())
      const fields = await this.#instance.fields()
      const check = this.#check
      const outcome = await this.#keys.reconcile({
        lease: lease.id,
        entry: this.#isWanted ? valueOfInstance(fields) : undefined,
        check: check && valueOfCheck(fields, check),
      })
      if (outcome.type === 'must-revoke') lease.abandon('the check has failed')
      else if (outcome.type !== 'conflict') {
        this.#setListed(outcome.type === 'listed')
        this.#setDisabled(this.#keys.isDisabled)
        if ('refusal' in outcome) throw outcome.refusal
        this.#report('keys', outcome.type === 'displaced' ? DISPLACED : '')
        return outcome.watches
      }
    }
    return []
  }

  #fail(error: unknown): undefined {
    if (isRefusal(error, 'lease-not-found')) this.#lease?.abandon(reasonOf(error))
    else this.#report('keys', reasonOf(withNeededPermission(error, this.#permission)))
  }

  async #nextChange(watches: ResumableWatch[], signal: AbortSignal): Promise<void> {
    for await (const { response } of watchUntilBreak(this.#client, watches, signal)) {
      if (response.canceled || response.events.length > 0) return
    }
  }

  #pause(signal: AbortSignal): Promise<void> {
    const { clock } = this.#leaseParts
    return new Promise((resolve) => {
      onAbort(signal, clock.at(clock.nowMs() + this.#pauses.nextMs(), resolve))
      onAbort(signal, resolve)
    })
  }

  async #grant(): Promise<KeptLease> {
    const request = () => this.#client.lease.leaseGrant({ ttl: this.#ttl })
    const lease = await KeptLease.grant(this.#leaseParts, request)
    if (this.#closing) lease.abandon('the registration is closed')
    onAbort(lease.abandoned, () => this.#round.abort())
    return lease
  }

  /**
   * An abandoned lease is never used again, so a late revocation removes nothing that is wanted.
   */
  async #revoke(): Promise<void> {
    if (this.#lease === undefined) return
    await this.#client.lease.leaseRevoke({ id: this.#lease.id }).catch((error: unknown) => {
      if (!isRefusal(error, 'lease-not-found')) throw error
    })
    this.#lease = undefined
    this.#setListed(false)
  }

  /** An empty `problem` means that the subject works again. */
  #report(subject: 'lease' | 'keys', problem: string): void {
    const isNew = problem !== '' && !Object.values(this.#problems).includes(problem)
    this.#problems[subject] = problem
    if (isNew) this.#events.onProblem(problem)
  }

  #setDisabled(isDisabled: boolean): void {
    if (this.#isDisabled === isDisabled) return
    this.#isDisabled = isDisabled
    this.#events.onDisabled?.(isDisabled)
  }

  #setListed(isListed: boolean): void {
    if (this.#isListed === isListed) return
    this.#isListed = isListed
    this.#events.onListed(isListed)
  }
}
