/**
 * Runs a check repeatedly. The status changes only after several consecutive results agree, so a
 * single lost check does not remove an instance.
 */

import { reasonOf } from '../../base/reason.ts'
import { unlessAborted } from '../../client/time/signals.ts'
import { startLimit } from '../../client/time/time-limit.ts'
import type { CheckResult } from '../check-results.ts'
import type { HealthCheck } from './health-check.ts'

/** The names follow Consul. */
export interface CheckTiming {
  readonly intervalMs: number
  readonly timeoutMs: number
  /** The number of consecutive results needed to change the status. */
  readonly successBeforePassing: number
  readonly failuresBeforeCritical: number
}

/** Receives a result worth reporting. The next check waits for it to finish. */
type OnResult = (result: CheckResult) => void | Promise<void>

/** A starting program is checked more often, until it first passes. */
const START_INTERVAL_MS = 250
/** A program that still fails after this long is reported as unhealthy. */
const START_MS = 5000
/** The minimum interval between reports of different failures. */
const OTHER_FAILURE_MS = 60_000

export class HealthMonitor {
  readonly #check: HealthCheck
  readonly #timing: CheckTiming
  readonly #onResult: OnResult
  #timer: NodeJS.Timeout | undefined
  #attempt: AbortController | undefined
  /** False until the first check passes. */
  #isPassing = false
  #since = new Date()
  #hasPassed = false
  #isStopped = false
  /** Consecutive results that contradict the current status. */
  #contrary = 0
  #reported: string | undefined
  #reportedAtMs = performance.now()

  constructor(check: HealthCheck, timing: CheckTiming, onResult: OnResult) {
    this.#check = check
    this.#timing = timing
    this.#onResult = onResult
  }

  /** Resolves when the first check has run and its result has been handled. */
  async start(): Promise<void> {
    await this.#run()
  }

  stop(): void {
    this.#isStopped = true
    clearTimeout(this.#timer)
    this.#attempt?.abort()
  }

  async #run(): Promise<void> {
    let isPassing = true
    const output = await this.#checkInTime().catch((error: unknown) => {
      isPassing = false
      return reasonOf(error)
    })
    if (this.#isStopped) return
    if (this.#shouldReport(isPassing, output)) await this.#report(output)
    if (this.#isStopped) return
    const { intervalMs } = this.#timing
    const pauseMs = this.#hasPassed ? intervalMs : Math.min(intervalMs, START_INTERVAL_MS)
    this.#timer = setTimeout(() => void this.#run(), pauseMs)
  }

  async #checkInTime(): Promise<string> {
    const { timeoutMs } = this.#timing
    const attempt = (this.#attempt = new AbortController())
    const expire = (): void => attempt.abort(new Error(`no answer after ${timeoutMs} ms`))
    const cancelLimit = startLimit(timeoutMs, expire)
    return unlessAborted(this.#check(attempt.signal), attempt.signal).finally(cancelLimit)
  }

  #shouldReport(isPassing: boolean, output: string): boolean {
    if (isPassing === this.#isPassing) {
      this.#contrary = 0
      if (isPassing || output === this.#reported) return false
      const quietMs = this.#reported === undefined ? START_MS : OTHER_FAILURE_MS
      return performance.now() - this.#reportedAtMs >= quietMs
    }
    this.#contrary++
    const { successBeforePassing, failuresBeforeCritical } = this.#timing
    if (this.#contrary < (isPassing ? successBeforePassing : failuresBeforeCritical)) return false
    this.#contrary = 0
    this.#isPassing = isPassing
    this.#since = new Date()
    this.#hasPassed ||= isPassing
    return true
  }

  async #report(output: string): Promise<void> {
    this.#reported = output
    this.#reportedAtMs = performance.now()
    const status = this.#isPassing ? 'passing' : 'critical'
    await this.#onResult({ status, output, since: this.#since.toISOString() })
  }
}
