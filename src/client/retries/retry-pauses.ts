/** Counts failures in a row, and gives the pause after each: it doubles, up to a limit. */

export interface Servers {
  readonly serverCount: number
}

export const ONE_SERVER: Servers = { serverCount: 1 }

export interface PauseTiming {
  readonly firstMs: number
  readonly longestMs: number
  /** An attempt that has lasted this long has worked, so its failure starts a new outage. */
  readonly steadyMs: number
  readonly nowMs: () => number
}

const DEFAULT_TIMING: PauseTiming = {
  firstMs: 25,
  longestMs: 1000,
  steadyMs: 60_000,
  nowMs: () => performance.now(),
}

export class RetryPauses {
  readonly #servers: Servers
  readonly #timing: PauseTiming
  #failures = 0
  #attemptStartMs: number

  constructor(servers: Servers, timing?: Partial<PauseTiming>) {
    this.#servers = servers
    this.#timing = timing === undefined ? DEFAULT_TIMING : { ...DEFAULT_TIMING, ...timing }
    this.#attemptStartMs = this.#timing.nowMs()
  }

  get failures(): number {
    return this.#failures
  }

  /** Whether the current attempt has lasted long enough to end the outage. */
  get isSteady(): boolean {
    return this.#timing.nowMs() - this.#attemptStartMs > this.#timing.steadyMs
  }

  /** Makes the next failure start a new outage. */
  reset(): void {
    this.#failures = 0
  }

  /** Counts a failure, and returns the pause after it: none until every server has been tried. */
  nextMs(): number {
    const { firstMs, longestMs, nowMs } = this.#timing
    if (this.isSteady) this.reset()
    const doublings = ++this.#failures - this.#servers.serverCount
    const pauseMs = doublings < 0 ? 0 : Math.min(firstMs * 2 ** doublings, longestMs)
    this.#attemptStartMs = nowMs() + pauseMs
    return pauseMs
  }
}
