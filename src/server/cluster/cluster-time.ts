/**
 * The time with which this member stamps its proposals: its own wall clock, unless a majority of
 * the members contradict it. One wrong clock among three therefore stamps no wrong time.
 *
 * The others' clocks may step together with this one, so only a reading since its last step counts.
 */

import type { Clock, Logger } from '../../base/ports.ts'
import type { MemberId } from '../../raft/types.ts'
import { CLOCK_TOLERANCE_MS } from '../apply/revision-stamps.ts'
import { inBackground } from '../job.ts'

const POLL_MS = 10_000
/** While the others overrule this clock, a step of theirs must show at once. */
const OVERRULED_POLL_MS = 100
/** A slower response says too little about the other clock. */
const ROUND_TRIP_MAX_MS = 1000
/** Smaller differences may be errors of measurement. */
const SKEW_MIN_MS = 500
const SKEW_WARNING_MS = 2000

export interface ClusterTimePorts {
  readonly clock: Clock
  readonly wallMs: () => number
  readonly logger: Logger
}

export interface OtherClocks {
  readonly ids: readonly MemberId[]
  readonly isConnected: (id: MemberId) => boolean
  readonly read: (id: MemberId) => Promise<number | undefined>
}

interface Reading {
  readonly askedMs: number
  /** The member's wall time minus our monotonic time. */
  readonly offsetMs: number | undefined
}

export class ClusterTime {
  readonly #ports: ClusterTimePorts
  #readings = new Map<MemberId, Reading>()
  /** Added to the wall clock. */
  #correctionMs = 0
  #lastWallMs = 0
  /** Our wall time minus our monotonic time, as of the last step. */
  #ownOffsetMs = 0

  constructor(ports: ClusterTimePorts) {
    this.#ports = ports
  }

  /** Whole Unix milliseconds. */
  nowMs(): number {
    if (this.#correctionMs !== 0) this.#forgetAfterStep()
    return Math.floor(this.#wallMs() + this.#correctionMs)
  }

  #forgetAfterStep(): void {
    const offsetMs = this.#ports.wallMs() - this.#ports.clock.nowMs()
    if (Math.abs(offsetMs - this.#ownOffsetMs) < SKEW_MIN_MS) return
    this.#ownOffsetMs = offsetMs
    this.#readings = new Map()
    this.#correctionMs = 0
  }

  /**
   * Stands still after a small step back, so that no write is dated before a moment that has
   * passed.
   */
  #wallMs(): number {
    const wallMs = this.#ports.wallMs()
    const backMs = this.#lastWallMs - wallMs
    if (backMs < 0 || backMs > CLOCK_TOLERANCE_MS) this.#lastWallMs = wallMs
    return this.#lastWallMs
  }

  /** Runs on every heartbeat. */
  tick(others: OtherClocks): void {
    this.#forgetAfterStep()
    const nowMs = this.#ports.clock.nowMs()
    const pollMs = this.#correctionMs === 0 ? POLL_MS : OVERRULED_POLL_MS
    for (const id of this.#readings.keys()) if (!others.ids.includes(id)) this.#readings.delete(id)
    for (const id of others.ids) {
      const { askedMs = -Infinity, offsetMs } = this.#readings.get(id) ?? {}
      if (nowMs - askedMs < pollMs || !others.isConnected(id)) continue
      this.#readings.set(id, { askedMs: nowMs, offsetMs })
      inBackground('reading the clock of a member', this.#read(id, others, nowMs))
    }
    this.#correct(others.ids.length)
  }

  async #read(id: MemberId, others: OtherClocks, askedMs: number): Promise<void> {
    // A step in the meantime discards this map, and the response with it.
    const readings = this.#readings
    const wallMs = await others.read(id)
    const tookMs = this.#ports.clock.nowMs() - askedMs
    if (wallMs === undefined || tookMs > ROUND_TRIP_MAX_MS) return
    readings.set(id, { askedMs, offsetMs: wallMs - askedMs - tookMs / 2 })
    this.#forgetAfterStep()
    this.#correct(others.ids.length)
  }

  /** Runs on every heartbeat, so it builds no list. */
  #isContradicted(ownMs: number): boolean {
    for (const { offsetMs = ownMs } of this.#readings.values())
      if (Math.abs(offsetMs - ownMs) >= SKEW_MIN_MS) return true
    return false
  }

  /** Moves the time just far enough that no majority is ahead of it or behind it. */
  #correct(otherCount: number): void {
    const { clock, logger } = this.#ports
    const ownMs = this.#wallMs() - clock.nowMs()
    if (this.#correctionMs === 0 && !this.#isContradicted(ownMs)) return
    const leads = [...this.#readings.values()]
      .flatMap(({ offsetMs }) => (offsetMs === undefined ? [] : [offsetMs - ownMs]))
      .toSorted((a, b) => a - b)
    const majority = Math.floor((otherCount + 1) / 2) + 1
    const leadMs = Math.max(0, leads.at(-majority) ?? 0) + Math.min(0, leads[majority - 1] ?? 0)
    const correctionMs = Math.abs(leadMs) < SKEW_MIN_MS ? 0 : leadMs
    if (
      Math.abs(correctionMs) > SKEW_WARNING_MS &&
      Math.abs(this.#correctionMs) <= SKEW_WARNING_MS
    ) {
      const fields = { 'ahead-ms': Math.round(-correctionMs) }
      logger.warn("this member's clock differs from the majority's; check its time service", fields)
    }
    this.#correctionMs = correctionMs
  }
}
