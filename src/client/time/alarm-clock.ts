/** The port through which leases read the time and wait for it. */

import type { Clock } from '../../base/ports.ts'

export interface AlarmClock extends Clock {
  /**
   * Calls `ring` once `nowMs()` has reached `timeMs`. Returns a function that cancels the alarm.
   */
  at(timeMs: number, ring: () => void): () => void
}

/** Node fires a longer timer at once. */
export const LONGEST_TIMER_MS = 2 ** 31 - 1

export const MONOTONIC_CLOCK: AlarmClock = {
  nowMs: () => performance.now(),
  at(timeMs, ring) {
    const delayMs = (): number =>
      Math.min(Math.max(timeMs - performance.now(), 0), LONGEST_TIMER_MS)
    const wake = (): void => {
      if (performance.now() >= timeMs) ring()
      else timer = setTimeout(wake, delayMs())
    }
    let timer = setTimeout(wake, delayMs())
    return () => clearTimeout(timer)
  },
}
