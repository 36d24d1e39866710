/**
 * The one way to try again: judge the failure, report it, and pause. A loop that has its own timer
 * takes only the pauses, from `RetryPauses`.
 */

import { OutageCauses } from './outage-causes.ts'
import { ONE_SERVER, RetryPauses, type PauseTiming, type Servers } from './retry-pauses.ts'
import { isTemporary } from './retry-policy.ts'
import { sleep } from '../time/signals.ts'

export interface RetryOptions {
  /** Ends the retries with the last failure. */
  readonly signal?: AbortSignal | undefined
  /** Defaults to `isTemporary`. `failures` counts the earlier ones in a row. */
  readonly mayRetry?: (error: unknown, failures: number, pauseMs: number) => boolean
  /** Runs once for each outage and for each new cause of it, and may throw. */
  readonly onBreak?: ((error: unknown) => void) | undefined
}

export class Retries {
  readonly #pauses: RetryPauses
  readonly #options: RetryOptions
  readonly #causes = new OutageCauses()

  constructor(servers: Servers, options: RetryOptions, timing?: Partial<PauseTiming>) {
    this.#pauses = new RetryPauses(servers, timing)
    this.#options = options
  }

  /** Makes the next failure start a new outage. */
  reset(): void {
    this.#pauses.reset()
  }

  /** Resolves when it is time for the next attempt. Throws `error` if there is to be none. */
  async pauseAfter(error: unknown): Promise<void> {
    const { signal, mayRetry = isTemporary, onBreak } = this.#options
    const { failures } = this.#pauses
    const pauseMs = this.#pauses.nextMs()
    if (!mayRetry(error, failures, pauseMs) || signal?.aborted) throw error
    if (this.#pauses.failures === 1) this.#causes.reset()
    if (onBreak && this.#causes.isNew(error)) onBreak(error)
    await sleep(pauseMs, signal)
    if (signal?.aborted) throw error
  }
}

/** Allows this many attempts in a row, however long each lasts. `isWorthIt` sees every failure. */
export function limitedRetries(attempts: number, isWorthIt: (error: unknown) => boolean): Retries {
  const mayRetry = (error: unknown, failures: number): boolean =>
    isWorthIt(error) && failures + 1 < attempts
  return new Retries(ONE_SERVER, { mayRetry }, { steadyMs: Infinity })
}

/** Repeats `attempt` until it succeeds or fails for good. */
export async function retrying<Result>(
  servers: Servers,
  attempt: (failures: number) => Promise<Result>,
  options: RetryOptions,
): Promise<Result> {
  const retries = new Retries(servers, options)
  for (let failures = 0; ; failures++) {
    try {
      return await attempt(failures)
    } catch (error) {
      await retries.pauseAfter(error)
    }
  }
}
