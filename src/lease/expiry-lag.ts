/**
 * Decides how far expiry lags behind the clock, so that a renewal is not judged by the time that
 * the leader took to serve it. A lease that falls due within the lag can still be renewed.
 *
 *     ticks    │ │ │ │        pause        │ │ │ │ │ │ │ │ │ │ │ │ │
 *     expiry   ─────►┤ stays here          ├── an election timeout ──┤ catches up
 *
 * Expiry never passes the arrival of a renewal that awaits its confirmation. After a pause or a
 * slow confirmation, it also waits for the renewals that have queued up in sockets and on
 * followers.
 *
 * That wait is counted in ticks, and a later pause does not restart it. So however often the leader
 * pauses, it expires a lease after running for an election timeout, plus one confirmation.
 *
 * Lateness is measured against the planned tick, on the real clock. The slow ticks of an idle
 * member earn no allowance, and neither do `advance()` and `pause()` of an embedded server.
 */

import type { Clock } from '../base/ports.ts'

/**
 * The share of an election timeout from which a delay counts. A client that renews the shortest
 * lease after a third of its TTL has a whole election timeout to spare.
 */
const DELAY_SHARE = 0.25

export interface PendingRenewal {
  readonly arrivedMs: number
}

interface Hold {
  readonly sinceMs: number
  readonly untilRunMs: number
}

export class ExpiryLag {
  readonly #clock: Clock
  readonly #electionTimeoutMs: number
  /** In order of arrival. */
  readonly #renewals = new Set<PendingRenewal>()
  /** At most one for each tick of the last election timeout. */
  #holds: Hold[] = []
  /** The planned intervals of all ticks so far, which leave out the pauses. */
  #runMs = 0
  #reachedMs: number

  constructor(clock: Clock, electionTimeoutMs: number) {
    this.#clock = clock
    this.#electionTimeoutMs = electionTimeoutMs
    this.#reachedMs = clock.nowMs()
  }

  /** It grows between ticks, because the next tick may find that the process was paused. */
  get ms(): number {
    return this.#clock.nowMs() - this.#reachedMs
  }

  /** The time that no tick accounts for. Only differences have a meaning. */
  get pausedMs(): number {
    return this.#clock.nowMs() - this.#runMs
  }

  /** Pass the result to `onSettled` once the renewal is confirmed or has failed. */
  onArrived(): PendingRenewal {
    const renewal = { arrivedMs: this.#clock.nowMs() }
    this.#renewals.add(renewal)
    return renewal
  }

  onSettled(renewal: PendingRenewal): void {
    this.#renewals.delete(renewal)
  }

  /** `afterMs` is the planned time since the previous tick, and this one is `lateMs` late. */
  tick(afterMs: number, lateMs: number): void {
    const nowMs = this.#clock.nowMs()
    const delayMs = DELAY_SHARE * this.#electionTimeoutMs
    const [oldest] = this.#renewals
    const arrivedMs = oldest?.arrivedMs ?? nowMs
    const isPaused = lateMs > delayMs
    const sinceMs = Math.min(arrivedMs, isPaused ? nowMs - lateMs - afterMs : nowMs)
    this.#runMs += afterMs
    this.#holds = this.#holds.filter(({ untilRunMs }) => untilRunMs > this.#runMs)
    if (nowMs - sinceMs > delayMs) {
      this.#holds.push({ sinceMs, untilRunMs: this.#runMs + this.#electionTimeoutMs })
    }
    this.#reachedMs = Math.min(sinceMs, ...this.#holds.map((hold) => hold.sinceMs))
  }
}
