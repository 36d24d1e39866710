/** Lets components have their slow work timed without knowing about metrics. */

import type { Clock } from '../../base/ports.ts'
import type { Histogram } from './histogram.ts'

/** Runs the work and records its duration. */
export type Measure = <Result>(work: () => Promise<Result>) => Promise<Result>

export const unmeasured: Measure = (work) => work()

/** Failed work is not recorded, since its duration is meaningless. */
export function measureSeconds(clock: Clock, ...histograms: readonly Histogram[]): Measure {
  return async (work) => {
    const startMs = clock.nowMs()
    const result = await work()
    const seconds = (clock.nowMs() - startMs) / 1000
    for (const histogram of histograms) histogram.observe(seconds)
    return result
  }
}
