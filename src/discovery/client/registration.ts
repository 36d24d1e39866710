/**
 * Keeps an instance listed while it is wanted and this process is alive. If its lease has ended, it
 * is listed again under a new one.
 *
 * The last check result is stored under the same lease, even while the instance is not listed.
 */

import { reasonOf } from '../../base/reason.ts'
import { SerialQueue } from '../../base/serial-queue.ts'
import { onAbort, sleep } from '../../client/signals.ts'
import type { RequestOpInput } from '../../codec/etcdserverpb.ts'
import { hasCode } from '../../client/client-call.ts'
import type { EtcdClient } from '../../client/etcd-client.ts'
import { LeaseRenewals } from '../../client/lease-renewals.ts'
import { Namespace } from '../../client/library/namespace.ts'
import { MONOTONIC_CLOCK } from '../../client/locks/alarm-clock.ts'
import { KeptLease, type KeptLeaseParts } from '../../client/locks/kept-lease.ts'
import { isRefusal } from '../../client/refusals.ts'
import { RetryPauses } from '../../client/retry-pauses.ts'
import { STATUS } from '../../rpc/status.ts'
import { valueOfCheck, type CheckResult } from '../check-results.ts'
import { valueOfInstance, type ServiceInstance } from '../service-instance.ts'
import { checkKeyOf } from '../service-keys.ts'

type InstanceFields = Pick<ServiceInstance, 'host' | 'port' | 'weight'>

export interface RegisteredInstance {
  readonly key: string
  /** Called on each write, because the host may be unknown until a server is reachable. */
  readonly fields: () => Promise<InstanceFields>
}

export interface RegistrationEvents {
  /** Called when the key is created or removed. */
  readonly onListed: (isListed: boolean) => void
  /** Called once for each reason that a step fails. All steps but the final revoke are retried. */
  readonly onProblem: (reason: string) => void
}

const CLOSE_LIMIT_MS = 1000
const RENEWAL_LIMIT_MS = 5000

export class Registration {
  readonly #client: EtcdClient
  readonly #leaseParts: KeptLeaseParts
  readonly #instance: RegisteredInstance
  readonly #names: Namespace
  readonly #ttl: number
  readonly #events: RegistrationEvents
  #lease: KeptLease | undefined
  #isWanted = false
  #isListed = false
  #check: CheckResult | undefined
  /** The result that is stored in the cluster. */
  #writtenCheck: CheckResult | undefined
  #mayWriteChecks = true
  #isClosed = false
  #problem = ''
  /** Counts the steps that have failed in a row. */
  readonly #pauses: RetryPauses
  #timer: NodeJS.Timeout | undefined
  readonly #steps = new SerialQueue()

  /** `ttl` is the number of seconds that the key outlives this process. */
  constructor(
    client: EtcdClient,
    instance: RegisteredInstance,
    ttl: number,
    events: RegistrationEvents,
    names = new Namespace(),
  ) {
    this.#client = client
    this.#pauses = new RetryPauses(client)
    this.#leaseParts = {
      client,
      renewals: new LeaseRenewals(client, RENEWAL_LIMIT_MS),
      clock: MONOTONIC_CLOCK,
      timeoutMs: RENEWAL_LIMIT_MS,
      onRenewed: () => {
        if (this.#pauses.failures === 0) this.#problem = ''
      },
      onFailure: (error) => this.#report(reasonOf(error)),
    }
    this.#instance = instance
    this.#names = names
    this.#ttl = ttl
    this.#events = events
  }

  /** Lists an instance that has no check. Resolves after the first attempt. */
  list(): Promise<void> {
    this.#isWanted = true
    return this.#schedule()
  }

  /** Lists the instance while its check passes. Resolves after the first attempt. */
  follow(check: CheckResult): Promise<void> {
    this.#isWanted = check.status === 'passing'
    this.#check = check
    return this.#schedule()
  }

  /**
   * Removes the keys immediately. If no server responds soon, they expire with their lease, so that
   * an exiting process does not have to wait.
   */
  async close(): Promise<void> {
    this.#isClosed = true
    clearTimeout(this.#timer)
    this.#lease?.abandon('the registration is closed')
    const late = new AbortController()
    await Promise.race([
      this.#revoke().then(() => this.#client.close()),
      sleep(CLOSE_LIMIT_MS, late.signal),
    ])
    late.abort()
    void this.#client.shutDown()
  }

  async #revoke(): Promise<void> {
    await this.#steps.idle
    const id = this.#lease?.id
    if (id === undefined) return
    this.#lease = undefined
    try {
      await this.#client.lease.leaseRevoke({ id })
      this.#setListed(false)
    } catch (error) {
      this.#report(`it will be removed when its lease expires: ${reasonOf(error)}`)
    }
  }

  #schedule(): Promise<void> {
    clearTimeout(this.#timer)
    return this.#steps.run(() => this.#step())
  }

  async #step(): Promise<void> {
    if (this.#isClosed) return
    try {
      if (this.#lease?.abandoned.aborted) this.#dropLease()
      this.#lease ??= await this.#grant()
      await this.#write()
      this.#pauses.reset()
      this.#problem = ''
    } catch (error) {
      if (isRefusal(error, 'lease-not-found')) this.#lease?.abandon(reasonOf(error))
      this.#report(reasonOf(error))
      const pauseMs = this.#pauses.nextMs()
      clearTimeout(this.#timer)
      if (!this.#isClosed) this.#timer = setTimeout(() => void this.#schedule(), pauseMs)
    }
  }

  /** Writes all changes in one transaction, so an instance and its check never disagree. */
  async #write(): Promise<void> {
    const isWanted = this.#isWanted
    const check = this.#check
    const hasChanged = isWanted !== this.#isListed
    const hasResult = check !== undefined && check !== this.#writtenCheck && this.#mayWriteChecks
    if (!hasChanged && !hasResult) return
    const { key } = this.#instance
    const fields = await this.#instance.fields()
    const success: RequestOpInput[] = []
    if (hasChanged && isWanted) success.push(this.#put(key, valueOfInstance(fields)))
    else if (hasChanged) {
      const value = { key: this.#names.key(key) }
      success.push({ request: { case: 'requestDeleteRange', value } })
    }
    if (hasResult) success.push(this.#put(checkKeyOf(key), valueOfCheck(fields, check)))
    try {
      await this.#client.kv.txn({ success })
    } catch (error) {
      if (!hasCode(error, STATUS.PERMISSION_DENIED) || !hasResult) throw error
      // A user who may write services but not checks can still list the instance.
      this.#mayWriteChecks = false
      await this.#write()
      return
    }
    this.#writtenCheck = check
    this.#setListed(isWanted)
  }

  #put(key: string, value: Uint8Array): RequestOpInput {
    const put = { key: this.#names.key(key), value, lease: this.#lease?.id ?? 0n }
    return { request: { case: 'requestPut', value: put } }
  }

  async #grant(): Promise<KeptLease> {
    const request = () => this.#client.lease.leaseGrant({ ttl: this.#ttl })
    const lease = await KeptLease.grant(this.#leaseParts, request)
    if (this.#isClosed) lease.abandon('the registration is closed')
    onAbort(lease.abandoned, () => void this.#schedule())
    return lease
  }

  /** Forgets the keys that have gone with their lease. */
  #dropLease(): void {
    this.#lease = undefined
    this.#writtenCheck = undefined
    this.#setListed(false)
  }

  #report(problem: string): void {
    if (problem === this.#problem) return
    this.#problem = problem
    this.#events.onProblem(problem)
  }

  #setListed(isListed: boolean): void {
    if (this.#isListed === isListed) return
    this.#isListed = isListed
    this.#events.onListed(isListed)
  }
}
