/** The one way to try again, for calls, watches and locks: judge the failure, report it, and pause. */

import { isTemporary, retryPauseMs, STEADY_MS } from './retry-policy.ts'
import { sleep } from './signals.ts'

export interface RetryOptions {
  /** Ends the retries with the last failure. */
  readonly signal?: AbortSignal | undefined
  /** Defaults to `isTemporary`. `failures` counts the earlier ones in a row. */
  readonly mayRetry?: (error: unknown, failures: number, pauseMs: number) => boolean
  /** Runs once for each outage, and may throw. */
  readonly onBreak?: ((error: unknown) => void) | undefined
}

interface Servers {
  readonly serverCount: number
}

export class Retries {
  readonly #servers: Servers
  readonly #options: RetryOptions
  #failures = 0
  #startMs = performance.now()

  constructor(servers: Servers, options: RetryOptions) {
    this.#servers = servers
    this.#options = options
  }

  /** Makes the next failure start a new outage. */
  reset(): void {
    this.#failures = 0
  }

  /** Resolves when it is time for the next attempt. Throws `error` if there is to be none. */
  async pauseAfter(error: unknown): Promise<void> {
    const { signal, mayRetry = isTemporary, onBreak } = this.#options
    const pauseMs = retryPauseMs(this.#failures + 1, this.#servers.serverCount)
    if (!mayRetry(error, this.#failures, pauseMs) || signal?.aborted) throw error
    if (performance.now() - this.#startMs > STEADY_MS) this.reset()
    if (this.#failures++ === 0) onBreak?.(error)
    await sleep(pauseMs, signal)
    if (signal?.aborted) throw error
    this.#startMs = performance.now()
  }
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
