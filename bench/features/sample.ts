/** The cost of one job on one store. */

import type { Cost } from './meter.ts'

export interface Sample {
  readonly wallMs: number
  readonly client: Cost
  readonly server: Cost
}

/** By the job's name. */
export type Samples = Record<string, Sample>

/** Keeps the lowest times, because noise only adds to a time, and the highest peaks. */
export function cheapest(one: Sample, other = one): Sample {
  const merged = (a: Cost, b: Cost): Cost => ({
    cpuMs: Math.min(a.cpuMs, b.cpuMs),
    peakBytes: Math.max(a.peakBytes, b.peakBytes),
  })
  return {
    wallMs: Math.min(one.wallMs, other.wallMs),
    client: merged(one.client, other.client),
    server: merged(one.server, other.server),
  }
}
