/**
 * Runs a check again and again. What it says of the program changes only when several results in a
 * row agree, so that one that is lost takes nobody out.
 */

import { reasonOf } from '../../base/reason.ts'
import type { CheckResult } from '../check-results.ts'
import type { Check } from './health-check.ts'

/** Consul's names. */
export interface CheckTiming {
  readonly intervalMs: number
  readonly timeoutMs: number
  /** How many results in a row it takes. */
  readonly successBeforePassing: number
  readonly failuresBeforeCritical: number
}

/** What there is to tell: the next check waits until that is done. */
type OnResult = (result: CheckResult) => void | Promise<void>

/** A program that starts is asked more often, until it is there. */
const START_INTERVAL_MS = 250
/** After which it is no more one that starts, but one that is not well. */
const START_MS = 5000
/** How often it is told that a program fails in another way than before. */
const OTHER_FAILURE_MS = 60_000

export class HealthMonitor {
  readonly #check: Check
  readonly #timing: CheckTiming
  readonly #onResult: OnResult
  #timer: NodeJS.Timeout | undefined
  /** Nobody is well until the first check has passed. */
  #isPassing = false
  #since = new Date()
  #hasPassed = false
  #isStopped = false
  /** Results in a row that speak against the present state. */
  #against = 0
  #told: string | undefined
  #toldAtMs = performance.now()

  constructor(check: Check, timing: CheckTiming, onResult: OnResult) {
    this.#check = check
    this.#timing = timing
    this.#onResult = onResult
  }

  /** Resolves when the first check has been made, and what comes of it is done. */
  async start(): Promise<void> {
    await this.#run()
  }

  stop(): void {
    this.#isStopped = true
    clearTimeout(this.#timer)
  }

  async #run(): Promise<void> {
    let isPassing = true
    const output = await this.#check(this.#timing.timeoutMs).catch((error: unknown) => {
      isPassing = false
      return reasonOf(error)
    })
    if (this.#isStopped) return
    if (this.#isNews(isPassing, output)) await this.#tell(output)
    if (this.#isStopped) return
    const { intervalMs } = this.#timing
    const pauseMs = this.#hasPassed ? intervalMs : Math.min(intervalMs, START_INTERVAL_MS)
    this.#timer = setTimeout(() => void this.#run(), pauseMs)
  }

  #isNews(isPassing: boolean, output: string): boolean {
    if (isPassing === this.#isPassing) {
      this.#against = 0
      if (isPassing || output === this.#told) return false
      const quietMs = this.#told === undefined ? START_MS : OTHER_FAILURE_MS
      return performance.now() - this.#toldAtMs >= quietMs
    }
    this.#against++
    const { successBeforePassing, failuresBeforeCritical } = this.#timing
    if (this.#against < (isPassing ? successBeforePassing : failuresBeforeCritical)) return false
    this.#against = 0
    this.#isPassing = isPassing
    this.#since = new Date()
    this.#hasPassed ||= isPassing
    return true
  }

  async #tell(output: string): Promise<void> {
    this.#told = output
    this.#toldAtMs = performance.now()
    const status = this.#isPassing ? 'passing' : 'critical'
    await this.#onResult({ status, output, since: this.#since.toISOString() })
  }
}
