/**
 * Warms servers up in turns. V8 discards the optimized code of a server that idles for some
 * seconds, so a server that waited for the whole warm-up of the others would be measured cold.
 */

import { callsFor, wordsOf, type Load } from './loads.ts'
import type { Contender } from './runs.ts'

/** The first run of a load only estimates its rate. */
const PROBE_CALLS = 64
const RUN_SECONDS_MAX = 1

/**
 * Gives each server the load for `seconds`, and returns their last rates. The tool takes a count,
 * not a duration, and a cold server's rate is a poor estimate, so this takes several runs.
 */
export async function warmUp(
  contenders: readonly Contender[],
  load: Load,
  seconds: number,
  onFailure: (contender: Contender, error: unknown) => void,
): Promise<Map<Contender, number>> {
  const rates = new Map<Contender, number>()
  const remainingMs = new Map(contenders.map((contender) => [contender, seconds * 1000]))
  while (remainingMs.size > 0) {
    for (const [contender, leftMs] of remainingMs) {
      const rate = rates.get(contender)
      const calls =
        rate === undefined
          ? Math.max(PROBE_CALLS, 5 * load.clients)
          : callsFor(load, rate, Math.min(seconds / 2, RUN_SECONDS_MAX))
      const endMs = performance.now() + leftMs
      try {
        rates.set(contender, (await contender.run(wordsOf(load, calls))).perSecond)
        remainingMs.set(contender, endMs - performance.now())
        if (rate !== undefined && performance.now() >= endMs) remainingMs.delete(contender)
      } catch (error) {
        rates.delete(contender)
        remainingMs.delete(contender)
        onFailure(contender, error)
      }
    }
  }
  return rates
}
