/**
 * Polls for a condition, such as a leader or a member that has caught up. On timeout the error
 * includes the last result.
 */

import { setTimeout as pause } from 'node:timers/promises'
import { PATIENCE_MS } from './patience.ts'

/**
 * The pause grows with the time waited. Asking every 10 ms through a long wait, for a page of
 * metrics for example, takes most of a core from the other tests.
 */
const PAUSE_SHARE = 1 / 10
const PAUSE_MIN_MS = 10
const PAUSE_MAX_MS = 250

/**
 * Returns the first result of `ask` that is neither undefined nor false. An error means "not yet".
 */
export async function until<T>(
  what: string,
  ask: () => Promise<T | false | undefined> | T | false | undefined,
  timeoutMs = PATIENCE_MS,
): Promise<T> {
  const startMs = performance.now()
  let last = 'no answer'
  for (;;) {
    try {
      const found = await ask()
      if (found !== undefined && found !== false) return found
      last = 'not yet'
    } catch (error) {
      last = error instanceof Error ? error.message : String(error)
    }
    const waitedMs = performance.now() - startMs
    if (waitedMs >= timeoutMs) throw new Error(`${what}: not in ${timeoutMs} ms (${last})`)
    await pause(Math.min(Math.max(waitedMs * PAUSE_SHARE, PAUSE_MIN_MS), PAUSE_MAX_MS))
  }
}
