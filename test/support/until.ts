/**
 * Polls for a condition, such as a leader or a member that has caught up. On timeout the error
 * includes the last result.
 */

import { setTimeout as pause } from 'node:timers/promises'
import { PATIENCE_MS } from './patience.ts'

const ASK_AGAIN_MS = 10

/**
 * Returns the first result of `ask` that is neither undefined nor false. An error means "not yet".
 */
export async function until<T>(
  what: string,
  ask: () => Promise<T | false | undefined> | T | false | undefined,
  timeoutMs = PATIENCE_MS,
): Promise<T> {
  const endAt = performance.now() + timeoutMs
  let last = 'no answer'
  for (;;) {
    try {
      const found = await ask()
      if (found !== undefined && found !== false) return found
      last = 'not yet'
    } catch (error) {
      last = error instanceof Error ? error.message : String(error)
    }
    if (performance.now() >= endAt) throw new Error(`${what}: not in ${timeoutMs} ms (${last})`)
    await pause(ASK_AGAIN_MS)
  }
}
