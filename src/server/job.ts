/**
 * Background jobs: work that no client waits for. A job handles the failures that it expects by
 * backing off. Any other failure is final: the job never runs again, and its JobError is left
 * unhandled, which stops the process. The log has every acknowledged write, so a restart loses
 * nothing.
 */

import { reasonOf } from '../base/reason.ts'
import { StorageFatalError } from '../storage/fail-stop.ts'
import { nextTurn } from './turn.ts'

/** The message is one sentence for the operator. */
class JobError extends Error {
  override readonly name = 'JobError'
}

/**
 * Runs one piece of background work. `name` completes "… failed", as in "the checkpoint". A failure
 * reaches the process whether or not anybody waits for the result.
 */
export function inBackground(name: string, work: Promise<unknown>): void {
  work.catch((cause: unknown) => {
    const error = jobError(name, cause)
    // A store reports its own failure, which stops the server but not a program that embeds it.
    if (!(error.cause instanceof StorageFatalError)) throw error
  })
}

function jobError(name: string, cause: unknown): JobError {
  // A job that waited for a failed one does not hide the first failure.
  if (cause instanceof JobError) return cause
  const advice = 'restart the member, and replace it if this happens again'
  return new JobError(`${name} failed (${reasonOf(cause)}); ${advice}`, { cause })
}

/** Recurring work that has at most one run at a time. */
export class Job {
  readonly #name: string
  readonly #work: () => Promise<void>
  readonly #isDue: () => boolean
  /** A failed run stays here, so that no other starts and every waiter gets its error. */
  #running: Promise<void> | undefined
  #hasFailed = false
  #isPaused = false
  #isStopped = false

  constructor(name: string, work: () => Promise<void>, isDue: () => boolean) {
    this.#name = name
    this.#work = work
    this.#isDue = isDue
  }

  get hasFailed(): boolean {
    return this.#hasFailed
  }

  get isStopped(): boolean {
    return this.#isStopped
  }

  /** Paused or stopped: a run should return at its next step. */
  get isHalted(): boolean {
    return this.#isPaused || this.#isStopped
  }

  /** Starts a run if one is due and the job is not halted. */
  schedule(): void {
    if (this.#running === undefined && !this.isHalted && this.#isDue()) void this.run()
  }

  /** Returns the run in progress, or starts one even if none is due. */
  run(): Promise<void> {
    if (this.#running === undefined) {
      this.#running = this.#work().then(
        () => this.#onDone(),
        (cause: unknown) => {
          this.#hasFailed = true
          throw jobError(this.#name, cause)
        },
      )
      inBackground(this.#name, this.#running)
    }
    return this.#running
  }

  /** Resolves when no run is in progress. */
  async idle(): Promise<void> {
    while (this.#running !== undefined) await this.#running
  }

  /** Resolves when no run is in progress. None is scheduled until `resume`. */
  pause(): Promise<void> {
    this.#isPaused = true
    return this.idle()
  }

  resume(): void {
    this.#isPaused = false
    this.schedule()
  }

  stop(): Promise<void> {
    this.#isStopped = true
    return this.idle()
  }

  #onDone(): void {
    this.#running = undefined
    // Waits for the next event-loop turn, so that a job that stays due cannot keep signals out.
    if (!this.isHalted && this.#isDue()) void nextTurn().then(() => this.schedule())
  }
}
