/**
 * Gives one kind of read a fixed time in each event-loop turn, however many reads wait. Raft, lease
 * renewals, health probes and writes have no such queue, so a turn's reads delay them only briefly.
 * Connections take turns.
 */

import { FairQueue } from '../../base/fair-queue.ts'
import type { Clock } from '../../base/ports.ts'
import type { Caller } from '../caller.ts'

const TURN_MS = 2
/** Less time than this carries over to the next turn, which saves a lone get an immediate. */
const CARRIED_MS_MAX = 0.2
/** Enough to fill that time with the shortest reads. */
const STEPS_PER_TURN_MAX = 256

export class ReadQueue {
  readonly #clock: Clock
  readonly #waiting = new FairQueue<string | undefined, () => void>()
  readonly #onTurn = (): void => this.#beginTurn()
  readonly #onStep = (): void => this.#step()
  /** The time that reads have taken since the last turn began. */
  #spentMs = 0
  #turnEndMs = 0
  /** The steps that are scheduled for the next turn. */
  #plannedSteps = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  get size(): number {
    return this.#waiting.size
  }

  /**
   * Whether a read may run without waiting. It must then report its time to `charge`.
   *
   * It may overtake waiting reads, which are served in every turn anyway. Waiting costs more than a
   * get itself, so a queue that every new get had to join would never empty.
   */
  get hasTime(): boolean {
    return this.#spentMs < TURN_MS
  }

  charge(ms: number): void {
    this.#spentMs += ms
    if (this.#spentMs >= CARRIED_MS_MAX) this.#plan(1)
  }

  /** Resolves when it is the caller's turn. */
  wait({ peerAddress }: Caller): Promise<void> {
    return new Promise((resume) => {
      this.#waiting.add(peerAddress, resume)
      this.#plan(this.#waiting.size)
    })
  }

  /**
   * Node settles promises between two immediates, so each step sees the time of those before it.
   */
  #plan(wanted: number): void {
    const steps = Math.min(wanted, STEPS_PER_TURN_MAX)
    for (; this.#plannedSteps < steps; this.#plannedSteps++) {
      setImmediate(this.#plannedSteps === 0 ? this.#onTurn : this.#onStep)
    }
  }

  #beginTurn(): void {
    this.#plannedSteps = 0
    this.#spentMs = 0
    this.#turnEndMs = this.#clock.nowMs() + TURN_MS
    this.#waiting.take()?.()
    this.#plan(this.#waiting.size)
  }

  #step(): void {
    if (this.#clock.nowMs() < this.#turnEndMs) this.#waiting.take()?.()
  }
}
