/** Tries several ways to a server in order, without waiting long for one that is silent. */

import { forwardAborts } from '../time/signals.ts'
import { startLimit } from '../time/time-limit.ts'

/**
 * Starts each attempt when the one before it has failed or has had its head start, and returns the
 * first result. If all fail, it throws an AggregateError with their errors in order.
 *
 * An attempt must reject, and close whatever it has opened, when its signal aborts. The winner's
 * signal aborts along with `signal`, and every other one as soon as it has lost.
 */
export function staggeredRace<Way, Result>(
  ways: readonly Way[],
  headStartMs: number,
  signal: AbortSignal,
  attempt: (way: Way, signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  return new Promise((resolve, reject) => {
    const started: AbortController[] = []
    const errors: unknown[] = []
    let failures = 0
    let winner: AbortController | undefined
    let cancelHeadStart = (): void => undefined

    function startNext(): void {
      cancelHeadStart()
      if (winner !== undefined) return
      if (signal.aborted) return reject(signal.reason as Error)
      if (failures === ways.length) return reject(new AggregateError(errors))
      if (started.length < ways.length) void run(started.length, new AbortController())
    }

    async function run(index: number, own: AbortController): Promise<void> {
      started.push(own)
      forwardAborts(own, signal)
      if (started.length < ways.length) cancelHeadStart = startLimit(headStartMs, startNext)
      try {
        resolve(await attempt(ways[index] as Way, own.signal))
        winner ??= own
        for (const other of started) if (other !== winner) other.abort()
      } catch (error) {
        errors[index] = error
        failures++
        own.abort()
      }
      startNext()
    }

    startNext()
  })
}
