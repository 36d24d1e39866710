/**
 * Linearizable reads (Raft thesis §6.4): ask Raft for the current commit index, confirmed by a
 * quorum, wait until it is applied, then read locally. All reads of one event-loop turn share a
 * round. Every attempt begins after the round's reads have arrived, so the first response counts,
 * even if it takes longer than the time between attempts.
 */

import type { Clock } from '../../base/ports.ts'
import type { ReadState } from '../../raft/types.ts'

/** The part of the Raft node that the read index uses. */
export interface ReadIndexSource {
  /** Signals the first read of a round. The source must call `flush` later in this turn. */
  onFirstRead(): void
  /** Starts a round; its result comes back through `onReadStates` with the same context. */
  readIndex(context: string): void
  readonly appliedIndex: number
  /** Whether reads must wait, because the disk stalls or a snapshot is being installed. */
  readonly isBlocked: boolean
  /** Whether this member is the only voter, leads, and has applied everything that is committed. */
  readonly isSelfConfirmed: boolean
}

/** An unanswered round is retried after this long. */
const RETRY_MS = 500

export type ReadOutcome = 'ready' | 'timeout' | 'stopped'

/** Called once, synchronously, with the time that its round waited. Must not throw. */
export interface ReadWaiter {
  onRead(outcome: ReadOutcome, waitedMs: number): void
}

interface Round {
  readonly id: string
  readonly startMs: number
  readonly waiters: ReadWaiter[]
  retryAtMs: number
  /** Known once Raft has answered. */
  index: number | undefined
}

export class ReadIndex {
  readonly #source: ReadIndexSource
  readonly #clock: Clock
  readonly #timeoutMs: number
  /** Rounds in flight, by ID, oldest first. */
  readonly #rounds = new Map<string, Round>()
  #gathering: Round | undefined
  #nextId = 0
  #stopped = false
  #slowCount = 0
  #failedCount = 0

  constructor(source: ReadIndexSource, clock: Clock, timeoutMs: number) {
    this.#source = source
    this.#clock = clock
    this.#timeoutMs = timeoutMs
  }

  /** Whether no read is pending. */
  get isIdle(): boolean {
    return this.#rounds.size === 0 && this.#gathering === undefined
  }

  /** Whether a local read is linearizable right now, without a round. */
  get isCurrent(): boolean {
    return this.#source.isSelfConfirmed && !this.#source.isBlocked && !this.#stopped
  }

  /** The number of retries of unanswered rounds. */
  get slowCount(): number {
    return this.#slowCount
  }

  get failedCount(): number {
    return this.#failedCount
  }

  /** Resolves when a local read sees everything that was acknowledged before this call. */
  wait(): Promise<ReadOutcome> {
    return new Promise((resolve) => this.join({ onRead: resolve }))
  }

  /** Like `wait`, but without a promise. */
  join(waiter: ReadWaiter): void {
    if (this.#stopped) {
      waiter.onRead('stopped', 0)
      return
    }
    if (this.#gathering === undefined) {
      this.#gathering = this.#newRound()
      this.#source.onFirstRead()
    }
    this.#gathering.waiters.push(waiter)
  }

  /** Starts the round for this turn's reads. Runs once per turn. */
  flush(): void {
    const round = this.#gathering
    if (round === undefined) return
    this.#gathering = undefined
    this.#rounds.set(round.id, round)
    this.#ask(round)
  }

  onReadStates(states: readonly ReadState[]): void {
    for (const { context, index } of states) {
      const round = this.#rounds.get(context)
      if (round !== undefined) round.index ??= index
    }
  }

  /**
   * Completes the rounds whose index is applied. Runs after entries are applied or read states
   * arrive.
   */
  onApplied(): void {
    const { appliedIndex, isBlocked } = this.#source
    if (isBlocked) return
    for (const [id, round] of this.#rounds) {
      if (round.index === undefined || round.index > appliedIndex) continue
      this.#rounds.delete(id)
      this.#end(round, 'ready')
    }
  }

  /** Retries unanswered rounds with the new leader, since the old one will not answer. */
  onLeader(): void {
    for (const round of this.#rounds.values()) if (round.index === undefined) this.#ask(round)
  }

  /** Runs at every heartbeat: retries unanswered rounds, and fails those that have timed out. */
  expire(): void {
    this.onApplied()
    const nowMs = this.#clock.nowMs()
    for (const [id, round] of [...this.#rounds]) {
      if (round.startMs + this.#timeoutMs <= nowMs) {
        this.#rounds.delete(id)
        this.#failedCount++
        this.#end(round, 'timeout')
      } else if (round.index === undefined && round.retryAtMs <= nowMs) {
        this.#slowCount++
        this.#ask(round)
      }
    }
  }

  stop(): void {
    this.#stopped = true
    const rounds = [...this.#rounds.values()]
    if (this.#gathering !== undefined) rounds.push(this.#gathering)
    this.#gathering = undefined
    this.#rounds.clear()
    for (const round of rounds) this.#end(round, 'stopped')
  }

  #newRound(): Round {
    const id = String(this.#nextId++)
    return { id, startMs: this.#clock.nowMs(), waiters: [], retryAtMs: 0, index: undefined }
  }

  #ask(round: Round): void {
    round.retryAtMs = this.#clock.nowMs() + RETRY_MS
    this.#source.readIndex(round.id)
  }

  #end({ startMs, waiters }: Round, outcome: ReadOutcome): void {
    const waitedMs = this.#clock.nowMs() - startMs
    for (const waiter of waiters) waiter.onRead(outcome, waitedMs)
  }
}
