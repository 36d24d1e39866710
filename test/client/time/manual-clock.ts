/** An alarm clock that moves only when the test says so. */

import type { AlarmClock } from '../../../src/client/time/alarm-clock.ts'

export class ManualAlarmClock implements AlarmClock {
  readonly #alarms = new Set<{ readonly timeMs: number; readonly ring: () => void }>()
  #nowMs = 0

  nowMs(): number {
    return this.#nowMs
  }

  at(timeMs: number, ring: () => void): () => void {
    const alarm = { timeMs, ring }
    this.#alarms.add(alarm)
    return () => void this.#alarms.delete(alarm)
  }

  /** Lets time pass without ringing, as it does while the event loop is blocked. */
  block(ms: number): void {
    this.#nowMs += ms
  }

  advance(ms: number): void {
    this.#nowMs += ms
    for (const alarm of [...this.#alarms].toSorted((a, b) => a.timeMs - b.timeMs)) {
      if (alarm.timeMs <= this.#nowMs && this.#alarms.delete(alarm)) alarm.ring()
    }
  }
}
