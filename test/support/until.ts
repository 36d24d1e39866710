/**
 * Polls for a condition, such as a leader or a member that has caught up. On timeout the error
 * includes the last result.
 */

import { setTimeout as pause } from 'node:timers/promises'
import { PATIENCE_MS } from './patience.ts'

type Ask<T> = () => Promise<T | false | undefined> | T | false | undefined
/** Chooses the next pause from the duration of the last attempt, and of the whole wait. */
type Pace = (askedMs: number, waitedMs: number) => number

const PAUSE_MIN_MS = 10

/**
 * Returns the first result of `ask` that is neither undefined nor false. An error means "not yet".
 * A costly `ask` gets longer pauses, so that it does not take a core from the other tests.
 */
export function until<T>(what: string, ask: Ask<T>, timeoutMs = PATIENCE_MS): Promise<T> {
  return poll(what, ask, timeoutMs, (askedMs) => Math.min(3 * askedMs, 100))
}

/**
 * Like `until`, for a lasting state that may take many seconds. It notices up to 500 ms late, so do
 * not use it to check that something does not happen too early.
 */
export function untilEventually<T>(what: string, ask: Ask<T>, timeoutMs = PATIENCE_MS): Promise<T> {
  const pace: Pace = (askedMs, waitedMs) => Math.min(3 * askedMs + waitedMs / 10, 500)
  return poll(what, ask, timeoutMs, pace)
}

async function poll<T>(what: string, ask: Ask<T>, timeoutMs: number, pace: Pace): Promise<T> {
  const startMs = performance.now()
  let last = 'no answer'
  for (;;) {
    const askMs = performance.now()
    try {
      const found = await ask()
      if (found !== undefined && found !== false) return found
      last = 'not yet'
    } catch (error) {
      last = error instanceof Error ? error.message : String(error)
    }
    const nowMs = performance.now()
    if (nowMs - startMs >= timeoutMs) throw new Error(`${what}: not in ${timeoutMs} ms (${last})`)
    await pause(Math.max(PAUSE_MIN_MS, pace(nowMs - askMs, nowMs - startMs)))
  }
}
