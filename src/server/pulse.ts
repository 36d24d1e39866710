/**
 * Ticks a member on every heartbeat, and measures how late each tick is. A single member ticks less
 * often while nothing is due, because ticks account for most of an idle server's CPU time.
 */

import type { Clock } from '../base/ports.ts'

/** The tick interval at rest. */
export const REST_MS = 1000

export interface PulsePorts {
  readonly clock: Clock
  readonly heartbeatIntervalMs: number
  /** `afterMs` is the intended interval since the previous tick. This one is `lateMs` late. */
  readonly tick: (afterMs: number, lateMs: number) => void
  /** Whether nothing is due within `ms`, barring an event that calls `wake`. */
  readonly mayRest: (ms: number) => boolean
}

export class Pulse {
  readonly #ports: PulsePorts
  #timer: NodeJS.Timeout | undefined
  #intervalMs = 0
  #tickedMs = 0
  #dueMs = 0

  constructor(ports: PulsePorts) {
    this.#ports = ports
  }

  /** How late the next tick is already. It is negative until that is due. */
  get overdueMs(): number {
    return this.#timer === undefined ? 0 : this.#ports.clock.nowMs() - this.#dueMs
  }

  start(): void {
    this.#tickedMs = this.#ports.clock.nowMs()
    this.#beatEvery(this.#ports.heartbeatIntervalMs)
  }

  stop(): void {
    clearInterval(this.#timer)
    this.#timer = undefined
  }

  /** Ensures that the next tick comes within a heartbeat. */
  wake(): void {
    const { clock, heartbeatIntervalMs } = this.#ports
    if (this.#timer === undefined || this.#intervalMs === heartbeatIntervalMs) return
    if (this.#dueMs - clock.nowMs() > heartbeatIntervalMs) this.#beatEvery(heartbeatIntervalMs)
  }

  #beatEvery(intervalMs: number): void {
    clearInterval(this.#timer)
    // Only the listeners keep the process alive.
    this.#timer = setInterval(() => this.#beat(), intervalMs).unref()
    this.#intervalMs = intervalMs
    this.#dueMs = this.#ports.clock.nowMs() + intervalMs
  }

  #beat(): void {
    const { clock, heartbeatIntervalMs, tick, mayRest } = this.#ports
    const afterMs = this.#dueMs - this.#tickedMs
    this.#tickedMs = clock.nowMs()
    const lateMs = this.#tickedMs - this.#dueMs
    this.#dueMs = this.#tickedMs + this.#intervalMs
    tick(afterMs, lateMs)
    if (this.#timer === undefined) return
    const isAtRest = heartbeatIntervalMs < REST_MS && mayRest(REST_MS)
    const intervalMs = isAtRest ? REST_MS : heartbeatIntervalMs
    if (intervalMs !== this.#intervalMs) this.#beatEvery(intervalMs)
  }
}
