/** Restarts the instance of a service in its turn, and keeps clients away until it is ready. */

import { sleep } from '../../client/time/signals.ts'
import type { Invocation } from '../syntax/command-spec.ts'
import type { ListedService, ServiceFlags } from './listed-service.ts'
import { RestartLock } from './restart-lock.ts'
import type { RestartFlags, Rollout } from '../run/rollout.ts'

/** Without --start-timeout, the time to pass the check depends on what the last start took. */
const START_LIMIT = { factor: 3, leastMs: 15_000, firstMs: 60_000 }
/** Unlike a stop, a restart has no deadline, so it drains by default. */
const DRAIN_MS = 2000
const POLL_MS = 50

export interface RolloutFlags extends ServiceFlags, RestartFlags {
  readonly startTimeout?: number
}

export class ServiceRollout implements Rollout {
  readonly mayBeJob = false
  readonly beforeStop: ListedService['beforeStop']
  readonly #service: ListedService
  readonly #flags: RolloutFlags
  readonly #lock: RestartLock

  constructor(invocation: Invocation<unknown, RolloutFlags>, service: ListedService) {
    this.beforeStop = service.beforeStop
    this.#service = service
    this.#flags = invocation.flags
    this.#lock = new RestartLock(invocation, service.key, invocation.flags.ttl, service.report)
  }

  takeTurn(signal: AbortSignal): ReturnType<Rollout['takeTurn']> {
    return this.#lock.take(signal)
  }

  /** During an outage the entry stays, so the program goes on serving. */
  async withdraw(signal: AbortSignal): Promise<void> {
    const { drain = DRAIN_MS } = this.#flags
    const service = this.#service
    await service.unlist()
    await until(() => !service.isListed, Infinity, signal)
    if (service.wasListed && drain > 0 && !signal.aborted) {
      service.report(`drains for ${drain / 1000}s`)
      await sleep(drain, signal)
    }
    service.wasListed = false
  }

  /**
   * Lists the program halfway through --min-uptime. The first half keeps clients from a program
   * that fails by itself, and the second half catches one that fails under their requests.
   */
  async prove(exited: AbortSignal): Promise<string | undefined> {
    const service = this.#service
    const limitMs = this.#startLimitMs()
    service.isOnTrial = true
    service.startChecks()
    if (!(await until(() => service.isPassing, limitMs, exited))) {
      const output = service.result === undefined ? '' : `: ${service.result.output}`
      return `the program did not pass its check within ${Math.round(limitMs / 1000)}s${output}`
    }
    const fails = () => until(() => !service.isPassing, this.#flags.minUptime / 2, exited)
    if (!(await fails()) && !exited.aborted) {
      await service.list()
      if (!(await fails())) return undefined
    }
    return `the program failed its check: ${service.result?.output}`
  }

  admit(): void {
    this.#service.isOnTrial = false
    void this.#service.list()
  }

  #startLimitMs(): number {
    const { startMs } = this.#service
    const { factor, leastMs, firstMs } = START_LIMIT
    const usualMs = startMs === undefined ? firstMs : Math.max(startMs * factor, leastMs)
    return this.#flags.startTimeout ?? usualMs
  }
}

/** Returns whether the condition was met in time, and before the signal aborted. */
async function until(isMet: () => boolean, limitMs: number, signal: AbortSignal): Promise<boolean> {
  const endMs = performance.now() + limitMs
  while (!isMet()) {
    if (signal.aborted || performance.now() >= endMs) return false
    await sleep(POLL_MS, signal)
  }
  return true
}
