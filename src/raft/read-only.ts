/**
 * Linearizable reads without a log entry (thesis §6.4). The leader batches requests into a round,
 * records its commit index, and sends heartbeats to check that it still leads. A majority of
 * responses to that round, or to a later one, confirms it.
 *
 * Invariant: round numbers only grow during the life of the process, so a late response to an old
 * round never confirms a newer request (etcd issue 20418).
 */

import type { MemberId } from './types.ts'

/** A request and its sender: the member itself, or a follower that forwarded it. */
export interface ReadRequest {
  readonly from: MemberId
  readonly context: string
}

export interface ReadRound {
  readonly round: number
  /** The leader's commit index when the round started. */
  readonly index: number
  readonly requests: readonly ReadRequest[]
}

/** The leader's part. */
export class ReadOnly {
  #waiting: ReadRequest[] = []
  #rounds: ReadRound[] = []
  #newest = 0

  /** The newest round that was started; heartbeats carry it. */
  get newestRound(): number {
    return this.#newest
  }

  get hasWaiting(): boolean {
    return this.#waiting.length > 0
  }

  get hasRounds(): boolean {
    return this.#rounds.length > 0
  }

  add(request: ReadRequest): void {
    this.#waiting.push(request)
  }

  /** All waiting requests go into one round, to be served at `commit`. */
  startRound(commit: number): void {
    this.#newest++
    this.#rounds.push({ round: this.#newest, index: commit, requests: this.#waiting })
    this.#waiting = []
  }

  /** Takes out the rounds up to `confirmed`, oldest first. */
  takeConfirmed(confirmed: number): ReadRound[] {
    const still = this.#rounds.findIndex((round) => round.round > confirmed)
    return this.#rounds.splice(0, still === -1 ? this.#rounds.length : still)
  }

  /** Drops all requests when leadership ends; the callers retry. */
  reset(): void {
    this.#waiting = []
    this.#rounds = []
  }
}

interface Attempt {
  readonly contexts: readonly string[]
  readonly startedTick: number
}

/** The reads that a follower has forwarded to its leader. Each attempt has its own id. */
export class ForwardedReads {
  readonly #prefix: string
  readonly #attempts = new Map<string, Attempt>()
  #waiting: string[] = []
  #count = 0

  /** `nonce` distinguishes this process from earlier ones, whose responses may still arrive. */
  constructor(nonce: string) {
    this.#prefix = nonce
  }

  get hasWaiting(): boolean {
    return this.#waiting.length > 0
  }

  add(context: string): void {
    this.#waiting.push(context)
  }

  /** All waiting reads become one attempt; returns its id. */
  startAttempt(tick: number): string {
    this.#count++
    const id = `${this.#prefix}.${this.#count}`
    this.#attempts.set(id, { contexts: this.#waiting, startedTick: tick })
    this.#waiting = []
    return id
  }

  /** Returns the reads of an attempt, or none if it has expired. */
  takeAnswered(attempt: string): readonly string[] {
    const found = this.#attempts.get(attempt)
    this.#attempts.delete(attempt)
    return found?.contexts ?? []
  }

  /** Drops attempts that began before `tick`: the request or the response was lost. */
  expire(tick: number): void {
    for (const [id, attempt] of this.#attempts) {
      if (attempt.startedTick >= tick) return
      this.#attempts.delete(id)
    }
  }

  reset(): void {
    this.#attempts.clear()
    this.#waiting = []
  }
}
