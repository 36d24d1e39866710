/** Runs the user's work under a lock or as a leader. */

import { hostname } from 'node:os'
import { reasonOf } from '../../base/reason.ts'
import { ClientError } from '../errors/client-error.ts'
import { Claim, type AcquireOptions, type ClaimParts } from '../locks/claim.ts'
import { retrying } from '../retries/retries.ts'
import { checkedController, forwardAborts, onAbort, unlessAborted } from '../time/signals.ts'
import type { ClientLeases } from './client-leases.ts'
import { abortError, clientErrorOf, hasClientCode } from './failures.ts'
import { wholeKeys } from './lock-guard.ts'
import { valueBytes } from './messages.ts'
import type { Namespace } from './namespace.ts'
import type { HeldLock, LockedWork, LockOptions } from './types.ts'

/** The end of one turn as the holder, unless the work has failed by itself. */
type Term<Result> =
  | { readonly type: 'held'; readonly result: Result }
  | { readonly type: 'lost'; readonly error: ClientError }

interface LockPlace {
  readonly names: Namespace
  readonly name: string
}

export interface ClientLocksParts extends ClaimParts {
  readonly leases: ClientLeases
  readonly closed: AbortSignal
  readonly onProblem: (reason: string) => void
}

export class ClientLocks {
  readonly #parts: ClientLocksParts
  readonly #terms = new Set<Promise<unknown>>()
  readonly #works = new Set<Promise<unknown>>()
  readonly #defaultValue = `${hostname()}:${process.pid}`

  constructor(parts: ClientLocksParts) {
    this.#parts = parts
  }

  async withLock<Result>(
    place: LockPlace,
    work: LockedWork<Result>,
    options: LockOptions = {},
  ): Promise<Result> {
    const term = await tracked(this.#terms, this.#serve(place, work, options))
    if (term.type === 'lost') throw term.error
    return term.result
  }

  async whileLeader<Result>(
    place: LockPlace,
    work: LockedWork<Result>,
    options: LockOptions = {},
  ): Promise<Result> {
    for (;;) {
      const term = await tracked(this.#terms, this.#serve(place, work, options))
      if (term.type === 'held') return term.result
      this.#parts.onProblem(term.error.message)
    }
  }

  /** Resolves when all work has ended. */
  async idle(): Promise<void> {
    await Promise.allSettled(this.#works)
  }

  /** Resolves when all work has ended and its locks are released. */
  async settled(): Promise<void> {
    await Promise.allSettled(this.#terms)
  }

  /** An abort only asks the work to stop. The lock stays held until the work has done so. */
  async #serve<Result>(
    place: LockPlace,
    work: LockedWork<Result>,
    options: LockOptions,
  ): Promise<Term<Result>> {
    if (place.name === '') throw new TypeError('a lock needs a name')
    if (typeof work !== 'function') throw new TypeError('pass the work first, then the options')
    let claim: Claim | undefined
    const stop = checkedController(() => {
      claim?.lease.checkDeadline()
      // The caller's signal may be that of an outer lock, with a deadline of its own.
      if (options.signal?.aborted === true) stop.abort(options.signal.reason)
    })
    const stopForwarding = forwardAborts(stop, options.signal, this.#parts.closed)
    try {
      claim = await this.#acquire(place, options, stop.signal)
      // The work is tracked before it starts, because it may be the caller of `close`.
      const run = (lock: HeldLock) => tracked(this.#works, Promise.resolve(lock).then(work))
      return await hold(place, claim, run, stop, this.#parts)
    } finally {
      stopForwarding()
      await claim?.release()
    }
  }

  /** Outlasts outages. A waiter that loses its place has done nothing yet, so it queues again. */
  async #acquire(place: LockPlace, options: LockOptions, signal: AbortSignal): Promise<Claim> {
    const value = valueBytes(options.value ?? this.#defaultValue)
    const { patience, cancel } = this.#limitWait(place.name, options.waitMs)
    const queue = () => this.#queue(place, options.ttl, { value, patience }, signal)
    const mayRetry = (error: unknown): boolean =>
      hasClientCode(error, 'ERR_UNAVAILABLE', 'ERR_LEASE_LOST') && patience?.aborted !== true
    const { client, onBreak } = this.#parts
    try {
      return await retrying(client, queue, { signal, mayRetry, onBreak })
    } catch (error) {
      throw signal.aborted ? abortError(signal) : error
    } finally {
      cancel?.()
    }
  }

  async #queue(
    { names, name }: LockPlace,
    ttl: number | undefined,
    options: AcquireOptions,
    signal: AbortSignal,
  ): Promise<Claim> {
    const lease = await this.#parts.leases.grant({ ttl, signal })
    const claim = new Claim(this.#parts, names.key(name), lease)
    try {
      await unlessAborted(claim.acquire(options), signal)
      return claim
    } catch (error) {
      await claim.release()
      throw clientErrorOf(error)
    }
  }

  #limitWait(name: string, waitMs = Infinity): { patience?: AbortSignal; cancel?: () => void } {
    if (typeof waitMs !== 'number' || !(waitMs >= 0)) {
      throw new RangeError(`waitMs must be a number from 0 on, not ${waitMs}`)
    }
    if (waitMs === Infinity) return {}
    const { clock } = this.#parts
    const limit = new AbortController()
    const giveUp = (): void => limit.abort(new ClientError('ERR_LOCK_BUSY', `${name} is taken`))
    if (waitMs === 0) giveUp()
    return { patience: limit.signal, cancel: clock.at(clock.nowMs() + waitMs, giveUp) }
  }
}

function tracked<Result>(all: Set<Promise<unknown>>, one: Promise<Result>): Promise<Result> {
  all.add(one)
  return one.finally(() => all.delete(one))
}

/** A loss outranks the work's own error, which is usually just its reaction to the signal. */
async function hold<Result>(
  { names, name }: LockPlace,
  claim: Claim,
  work: LockedWork<Result>,
  stop: AbortController,
  { closed }: ClientLocksParts,
): Promise<Term<Result>> {
  const lost = claim.lease.signal
  const lossOf = (reason: unknown, cause = reason): ClientError =>
    new ClientError('ERR_LOCK_LOST', `lost ${name}: ${reasonOf(reason)}`, cause)
  const stopListening = onAbort(lost, () => stop.abort(lossOf(lost.reason)))
  let outcome: { readonly result: Result } | { readonly error: unknown }
  try {
    if (stop.signal.aborted) throw abortError(stop.signal)
    const lock = { signal: stop.signal, token: claim.token, ...names.named(claim.key) }
    wholeKeys.set(lock.keyBytes, claim.key)
    outcome = { result: await work(lock) }
  } catch (error) {
    outcome = { error }
  }
  stopListening()
  // Tasks that the work has left running must stop before the next holder starts.
  stop.abort(new ClientError('ERR_LOCK_LOST', `${name} was released`))
  try {
    await claim.confirm(closed)
  } catch (reason) {
    return { type: 'lost', error: lossOf(reason, 'error' in outcome ? outcome.error : reason) }
  }
  if ('error' in outcome) throw outcome.error
  return { type: 'held', result: outcome.result }
}
