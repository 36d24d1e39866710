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
 *
 * A long read is too costly to discard, so it waits before it starts (response-pool.ts).
 */

import { NO_ADDRESS } from '../base/remote-address.ts'
import type { LongResponse, PoolUser, ResponsePool } from './response-pool.ts'

/** Smaller responses count against the budget only when very many are pending. */
export const LARGE_RESPONSE_BYTES = 64 * 1024
/** This many are admitted whatever their size, so one huge response does not block the next. */
const RESPONSES_MIN = 8
/** Half of the pool's, so that one connection's long reads leave room for another's. */
const LONG_READS_MAX = 4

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
  /** Breaks off the response, in a way that makes the client retry a read. */
  dropResponse(): void
}

export class ResponseBudget implements PoolUser {
  readonly #maxBytes: number
  readonly #pool: ResponsePool
  /** Admitted calls, with the actual or the reserved size of their response. */
  readonly #admitted = new Map<WaitingCall, number>()
  /** Waiting calls, with the size of their response; undefined for writes. */
  readonly #queue = new Map<WaitingCall, number | undefined>()
  /** The admitted calls whose responses exist. Only these count in the pool. */
  readonly #unread = new Map<WaitingCall, number>()
  readonly #long = new Map<WaitingCall, LongResponse>()
  #usedBytes = 0
  #unreadBytes = 0
  #estimateBytes = FIRST_ESTIMATE_BYTES

  constructor(maxBytes: number, pool: ResponsePool) {
    this.#maxBytes = maxBytes
    this.#pool = pool
  }

  get usedBytes(): number {
    return this.#usedBytes
  }

  get isEmpty(): boolean {
    return this.#admitted.size === 0 && this.#queue.size === 0 && this.#long.size === 0
  }

  /**
   * Returns whether a read's response may be sent or, without `bytes`, whether a write may run. If
   * not, `onAdmitted` is called later.
   */
  enter(call: WaitingCall, bytes?: number): boolean {
    if (!this.#admitted.has(call) && (this.#queue.size > 0 || !this.#hasRoomFor(bytes))) {
      this.#queue.set(call, bytes)
      return false
    }
    this.#reserve(call, bytes)
    if (bytes !== undefined) this.#hold(call, bytes)
    return true
  }

  /** Returns the call's share of the pool. The response is admitted once it is built. */
  longResponse(call: WaitingCall): LongResponse {
    const known = this.#long.get(call)
    if (known !== undefined) return known
    const response = this.#pool.start(this, (bytes) => {
      if (!this.#long.delete(call)) return
      this.#reserve(call, bytes)
      this.#hold(call, bytes)
    })
    this.#long.set(call, response)
    return response
  }

  mayStartBeside(running: number): boolean {
    if (running >= LONG_READS_MAX) return false
    return this.#unread.size + running < RESPONSES_MIN || this.#unreadBytes < this.#maxBytes
  }

  dropUnread(): void {
    for (const call of [...this.#unread.keys()]) {
      call.dropResponse()
      this.leave(call)
    }
  }

  /** Replaces the estimate for a write with the actual size of its response. */
  settle(write: WaitingCall, bytes: number): void {
    this.#estimateBytes = Math.max(MIN_ESTIMATE_BYTES, bytes, this.#estimateBytes * ESTIMATE_DECAY)
    if (!this.#admitted.has(write)) return
    this.#reserve(write, bytes)
    if (bytes >= LARGE_RESPONSE_BYTES) this.#hold(write, bytes)
  }

  /** Releases a call's bytes once the client has read the response or cancelled the call. */
  leave(call: WaitingCall): void {
    this.#queue.delete(call)
    this.#usedBytes -= this.#admitted.get(call) ?? 0
    this.#admitted.delete(call)
    this.#release(call)
    for (const [next, bytes] of this.#queue) {
      if (!this.#hasRoomFor(bytes)) return
      this.#queue.delete(next)
      this.#reserve(next, bytes)
      setImmediate(() => next.onAdmitted())
    }
  }

  /** A full pool leaves each connection one read at a time. It never holds up a write by itself. */
  #hasRoomFor(readBytes: number | undefined): boolean {
    if (readBytes !== undefined && this.#pool.isFull) return this.#admitted.size === 0
    return this.#admitted.size < RESPONSES_MIN || this.#usedBytes < this.#maxBytes
  }

  #hold(call: WaitingCall, bytes: number): void {
    const added = bytes - (this.#unread.get(call) ?? 0)
    this.#unread.set(call, bytes)
    this.#unreadBytes += added
    this.#pool.onUnread(this, added)
  }

  #release(call: WaitingCall): void {
    const long = this.#long.get(call)
    this.#long.delete(call)
    long?.finish()
    const bytes = this.#unread.get(call)
    if (bytes === undefined) return
    this.#unread.delete(call)
    this.#unreadBytes -= bytes
    this.#pool.onRead(this, bytes, this.#unread.size > 0)
  }

  #reserve(call: WaitingCall, bytes = Math.ceil(this.#estimateBytes)): void {
    this.#usedBytes += bytes - (this.#admitted.get(call) ?? 0)
    this.#admitted.set(call, bytes)
  }
}

/**
 * The budgets of the connections that have large responses in flight, by client address. Clients
 * without an address cannot be told apart and must not block each other, so each of their calls has
 * its own.
 */
export class ResponseBudgets {
  readonly #maxBytes: number
  readonly #pool: ResponsePool
  readonly #budgets = new Map<string | WaitingCall, ResponseBudget>()

  constructor(maxBytes: number, pool: ResponsePool) {
    this.#maxBytes = maxBytes
    this.#pool = pool
  }

  enter(peerAddress: string, call: WaitingCall, bytes?: number): boolean {
    return this.#open(keyOf(peerAddress, call)).enter(call, bytes)
  }

  longResponse(peerAddress: string, call: WaitingCall): LongResponse {
    return this.#open(keyOf(peerAddress, call)).longResponse(call)
  }

  settle(peerAddress: string, write: WaitingCall, bytes: number): void {
    this.#budgets.get(keyOf(peerAddress, write))?.settle(write, bytes)
  }

  leave(peerAddress: string, call: WaitingCall): void {
    const key = keyOf(peerAddress, call)
    const budget = this.#budgets.get(key)
    budget?.leave(call)
    if (budget?.isEmpty === true) this.#budgets.delete(key)
  }

  #open(key: string | WaitingCall): ResponseBudget {
    const budget = this.#budgets.get(key) ?? new ResponseBudget(this.#maxBytes, this.#pool)
    this.#budgets.set(key, budget)
    return budget
  }
}

function keyOf(peerAddress: string, call: WaitingCall): string | WaitingCall {
  return peerAddress === NO_ADDRESS ? call : peerAddress
}
