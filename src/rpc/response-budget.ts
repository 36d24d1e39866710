/**
 * Limits the memory that one connection's large responses take. A client that requests faster than
 * it reads would exhaust memory, so a read whose response exceeds the budget is discarded, and run
 * again once the client has caught up:
 *
 * - within the budget: the response is sent, and counts until the client has read it
 * - over the budget: the read is queued, then run again with its bytes reserved
 *
 * A write cannot run twice, so one that returns records reserves its bytes before it runs. Its
 * response is assumed to be as large as the recent ones.
 *
 * Other writes and streams never wait here, and small responses only when very many are in flight.
 * A client that is merely slow loses nothing: while a call is queued, more data is in flight than
 * the client can read.
 */

import { NO_ADDRESS } from '../base/remote-address.ts'

/** Smaller responses count against the budget only when very many are pending. */
export const LARGE_RESPONSE_BYTES = 64 * 1024
/** This many are admitted whatever their size, so one huge response does not block the next. */
const RESPONSES_MIN = 8

/**
 * Estimated size of a write's response. With 64 MiB, 64 writes run at first and up to 256 later.
 */
const FIRST_ESTIMATE_BYTES = 1024 * 1024
const MIN_ESTIMATE_BYTES = 256 * 1024
/** The estimate shrinks by this factor with every smaller response. */
const ESTIMATE_DECAY = 0.95

export interface WaitingCall {
  /** Runs the handler now that its bytes are reserved. Called in its own event-loop turn. */
  onAdmitted(): void
}

export class ResponseBudget {
  readonly #maxBytes: number
  /** Admitted calls, with the actual or the reserved size of their response. */
  readonly #admitted = new Map<WaitingCall, number>()
  /** Waiting calls, with the size of their response; undefined for writes. */
  readonly #queue = new Map<WaitingCall, number | undefined>()
  #usedBytes = 0
  #estimateBytes = FIRST_ESTIMATE_BYTES

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes
  }

  get usedBytes(): number {
    return this.#usedBytes
  }

  get isEmpty(): boolean {
    return this.#admitted.size === 0 && this.#queue.size === 0
  }

  /**
   * Returns whether a read's response may be sent or, without `bytes`, whether a write may run. If
   * not, `onAdmitted` is called later.
   */
  enter(call: WaitingCall, bytes?: number): boolean {
    if (!this.#admitted.has(call) && (this.#queue.size > 0 || !this.#hasRoom)) {
      this.#queue.set(call, bytes)
      return false
    }
    this.#reserve(call, bytes)
    return true
  }

  /** Replaces the estimate for a write with the actual size of its response. */
  settle(write: WaitingCall, bytes: number): void {
    this.#estimateBytes = Math.max(MIN_ESTIMATE_BYTES, bytes, this.#estimateBytes * ESTIMATE_DECAY)
    if (this.#admitted.has(write)) this.#reserve(write, bytes)
  }

  /** Releases a call's bytes once the client has read the response or cancelled the call. */
  leave(call: WaitingCall): void {
    this.#queue.delete(call)
    this.#usedBytes -= this.#admitted.get(call) ?? 0
    this.#admitted.delete(call)
    for (const [next, bytes] of this.#queue) {
      if (!this.#hasRoom) return
      this.#queue.delete(next)
      this.#reserve(next, bytes)
      setImmediate(() => next.onAdmitted())
    }
  }

  get #hasRoom(): boolean {
    return this.#admitted.size < RESPONSES_MIN || this.#usedBytes < this.#maxBytes
  }

  #reserve(call: WaitingCall, bytes = Math.ceil(this.#estimateBytes)): void {
    this.#usedBytes += bytes - (this.#admitted.get(call) ?? 0)
    this.#admitted.set(call, bytes)
  }
}

/**
 * The budgets of the connections that have large responses in flight, by client address. Clients
 * without an address cannot be told apart and must not block each other, so they have no budget.
 */
export class ResponseBudgets {
  readonly #maxBytes: number
  readonly #budgets = new Map<string, ResponseBudget>()

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes
  }

  enter(peerAddress: string, call: WaitingCall, bytes?: number): boolean {
    if (peerAddress === NO_ADDRESS) return true
    const budget = this.#budgets.get(peerAddress) ?? new ResponseBudget(this.#maxBytes)
    this.#budgets.set(peerAddress, budget)
    return budget.enter(call, bytes)
  }

  settle(peerAddress: string, write: WaitingCall, bytes: number): void {
    this.#budgets.get(peerAddress)?.settle(write, bytes)
  }

  leave(peerAddress: string, call: WaitingCall): void {
    const budget = this.#budgets.get(peerAddress)
    budget?.leave(call)
    if (budget?.isEmpty === true) this.#budgets.delete(peerAddress)
  }
}
