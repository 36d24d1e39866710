/** Judges how a row's CPU time grows. Each side that takes part in the job must pass. */

import type { Reach } from './job.ts'
import type { Sample } from './sample.ts'

export interface Growth {
  readonly reach: Reach
  /** The job calls no server, so the server's time is only background work. */
  readonly isOffline?: boolean | undefined
  readonly usual: Sample
  /** With ten times as much of all data. */
  readonly large: Sample
  /** With the usual data, among ten times as many other keys. Only for the reach `part`. */
  readonly crowded?: Sample | undefined
}

const WORK_LIMIT = 15
const UNTOUCHED_LIMIT = 2
/** A difference below this says more about the machine's caches than about the job. */
const NOISE_MS = 0.5

/** Returns a sentence for each limit that the row exceeds. */
export function faultsOf({ reach, isOffline, usual, large, crowded }: Growth): string[] {
  const sides = isOffline === true ? (['client'] as const) : (['client', 'server'] as const)
  const exceeding = (sample: Sample | undefined, limit: number, cause: string): string[] =>
    sides.flatMap((side) => {
      const [before, after] = [usual[side].cpuMs, sample?.[side].cpuMs ?? 0]
      if (after <= before * limit + NOISE_MS) return []
      return `the ${side} takes ${(after / before).toFixed(1)} times as long ${cause}`
    })
  const untouched = 'with data that the job does not touch'
  if (reach === 'none') return exceeding(large, UNTOUCHED_LIMIT, untouched)
  return [
    ...exceeding(large, WORK_LIMIT, 'for 10 times the work'),
    ...exceeding(crowded, UNTOUCHED_LIMIT, untouched),
  ]
}
