/**
 * Ends streams that require a leader (metadata `hasleader`) with "no leader" once there has been
 * none for three election timeouts, so that their clients move to another member. Clients set this
 * on every stream; one that stayed on a partitioned member would lose its leases.
 *
 * New streams are rejected only from then on. When a leader is killed, its clients reconnect here
 * during the election, and many abandon a watch that is rejected.
 */

import type { Clock } from '../../base/ports.ts'
import type { ResponseStream } from '../../rpc/engine.ts'
import type { StatusError } from '../../rpc/status.ts'
import type { Identity } from '../../auth/identity.ts'
import type { ClientCall } from '../caller.ts'
import { etcdError } from '../errors.ts'

const LEADERLESS_ELECTIONS = 3

export class NeedLeader {
  readonly #clock: Clock
  readonly #limitMs: number
  readonly #streams = new Set<LeaderBoundStream>()
  #leaderlessSinceMs: number | undefined

  constructor(clock: Clock, electionTimeoutMs: number) {
    this.#clock = clock
    this.#limitMs = LEADERLESS_ELECTIONS * electionTimeoutMs
  }

  /** Wraps both arguments for the service, which sees a cancellation if the stream is cut off. */
  bind(responses: ResponseStream<unknown>, call: ClientCall): LeaderBoundStream {
    const stream = new LeaderBoundStream(responses, call, () => this.#streams.delete(stream))
    this.#streams.add(stream)
    // This runs at once if the client has already left.
    call.onCancel(() => stream.onClientLeft())
    return stream
  }

  /** Whether there has been no leader for three election timeouts. */
  get isLeaderlessTooLong(): boolean {
    if (this.#leaderlessSinceMs === undefined) return false
    return this.#clock.nowMs() - this.#leaderlessSinceMs >= this.#limitMs
  }

  /** Runs on every heartbeat. */
  tick(hasLeader: boolean): void {
    if (hasLeader) this.#leaderlessSinceMs = undefined
    else this.#leaderlessSinceMs ??= this.#clock.nowMs()
    if (!this.isLeaderlessTooLong) return
    for (const stream of this.#streams) stream.cut(etcdError('no-leader'))
  }
}

/** A streaming call and its response stream, wrapped so that they can be ended from outside. */
class LeaderBoundStream implements ResponseStream<unknown>, ClientCall {
  readonly #responses: ResponseStream<unknown>
  readonly #call: ClientCall
  readonly #onOver: () => void
  #onCut: (() => void)[] = []
  #isOver = false
  #isCut = false

  constructor(responses: ResponseStream<unknown>, call: ClientCall, onOver: () => void) {
    this.#responses = responses
    this.#call = call
    this.#onOver = onOver
  }

  get identity(): Identity {
    return this.#call.identity
  }

  get peerAddress(): string {
    return this.#call.peerAddress
  }

  get certificateName(): string | undefined {
    return this.#call.certificateName
  }

  get account(): ClientCall['account'] {
    return this.#call.account
  }

  get cancelled(): boolean {
    return this.#isCut || this.#call.cancelled
  }

  metadata(name: string): string | undefined {
    return this.#call.metadata(name)
  }

  onCancel(listener: () => void): void {
    if (this.#isCut) return listener()
    let hasRun = false
    const once = (): void => {
      if (!hasRun) listener()
      hasRun = true
    }
    this.#onCut.push(once)
    this.#call.onCancel(once)
  }

  send(response: unknown): boolean {
    return this.#isCut || this.#responses.send(response)
  }

  onDrain(listener: () => void): void {
    this.#responses.onDrain(() => {
      if (!this.#isCut) listener()
    })
  }

  end(): void {
    if (this.#end()) this.#responses.end()
  }

  fail(error: StatusError): void {
    if (this.#end()) this.#responses.fail(error)
  }

  onClientLeft(): void {
    this.#end()
  }

  /** Fails the call. Its service sees this as a cancellation by the client. */
  cut(error: StatusError): void {
    const listeners = this.#onCut
    if (!this.#end()) return
    this.#isCut = true
    this.#responses.fail(error)
    for (const listener of listeners) listener()
  }

  /** Returns false if it had already ended. */
  #end(): boolean {
    if (this.#isOver) return false
    this.#isOver = true
    this.#onCut = []
    this.#onOver()
    return true
  }
}
