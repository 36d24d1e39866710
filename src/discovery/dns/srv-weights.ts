/**
 * Converts the weights of entries to the weights of SRV records. Equal weights become percentages,
 * as in CoreDNS. Unequal weights are scaled to steps of 256 instead, because HAProxy divides a
 * weight by 256 and rounds up, which would make all percentages equal. HAProxy also ignores
 * priorities, so the whole answer uses one scale.
 */

import type { ServiceEntry } from '../service-entry.ts'

type Weighted = Pick<ServiceEntry, 'weight' | 'priority' | 'kind' | 'host'>

/**
 * The weight of an entry that has none. It also applies to a weight of 0, because programs written
 * in Go cannot distinguish 0 from a missing weight.
 */
const DEFAULT_WEIGHT = 100
const STEP = 256
/** The number of steps that fit in 16 bits. */
const STEPS_MAX = 255

export function srvWeights(entries: readonly Weighted[]): (entry: Weighted) => number {
  const weights = entries.filter(({ kind }) => kind !== 'text').map(weightOf)
  if (new Set(weights).size <= 1) return percentages(entries)
  const largest = Math.max(...weights)
  const perStep =
    largest <= STEPS_MAX ? 1 : Math.max(weights.reduce(commonDivisor), largest / STEPS_MAX)
  return (entry) => {
    const steps = weightOf(entry) / perStep
    // HAProxy gives a weight below one step a whole one, but other clients see the true ratio.
    return steps < 1 ? Math.ceil(steps * STEP) : Math.round(steps) * STEP
  }
}

/** Computes an entry's percentage of the total weight at its priority, at least 1. */
function percentages(entries: readonly Weighted[]): (entry: Weighted) => number {
  const sums = new Map<number, number>()
  for (const entry of entries) {
    if (entry.host === '') continue
    sums.set(entry.priority, (sums.get(entry.priority) ?? 0) + weightOf(entry))
  }
  return (entry) => {
    const sum = sums.get(entry.priority) ?? DEFAULT_WEIGHT
    return Math.max(1, Math.floor((100 * weightOf(entry)) / sum))
  }
}

function weightOf({ weight }: Weighted): number {
  return weight || DEFAULT_WEIGHT
}

function commonDivisor(a: number, b: number): number {
  return b === 0 ? a : commonDivisor(b, a % b)
}
