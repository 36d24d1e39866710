/**
 * Chooses the next run of neighbouring stretches to reclaim. Reclaiming rewrites the run's live
 * records, so it is best where most is dead.
 */

import type { Stretch, Stretches } from './stretches.ts'

/** Limits the size of one merge, and of its batch of deletions. */
const RUN_STRETCHES_MAX = 16
/** Tables reach beyond both ends of a run, so about this many more stretches are rewritten. */
const EDGE_STRETCHES = 2
/** At worst, two tables of four stretches reach beyond a run, and a third is written first. */
const EDGE_STRETCHES_MAX = 12
/** A merge may pass through two levels, and the first copy is freed with a delay. */
const COPIES_MAX = 2
/** Dead bytes may reach this share of the live bytes. */
const DEAD_SHARE_MAX = 0.5
/** Held tombstones may reach this share of the live bytes. */
const HELD_SHARE_MAX = 0.1
/** Dead records take memory. There may be as many as live ones, or as fill this many stretches. */
const DEAD_STRETCHES_MAX = 128

export type StretchRun = readonly Stretch[]

/** Returns a run that frees as much as it rewrites, or the best one if too much is dead. */
export function dueRun(stretches: Stretches, needsSpace = false): StretchRun | undefined {
  const best = bestRun(stretches, ({ deadBytes, heldBytes }) => deadBytes - heldBytes)
  if (best.gainPerByte >= 1 || needsSpace) return best.run
  if (stretches.deadBytes > byteLimit(stretches, DEAD_SHARE_MAX)) return best.run
  if (sum(stretches, ({ dead }) => dead.count) <= recordLimit(stretches)) return undefined
  return bestRun(stretches, ({ dead, heldRecords }) => dead.count - heldRecords).run
}

/** Returns the oldest run with dead records. No older put remains, so it holds no tombstone. */
export function oldestRun({ all }: Stretches): StretchRun | undefined {
  const first = all.findIndex(({ dead }) => dead.count > 0)
  if (first === -1) return undefined
  const run = all.slice(first, first + RUN_STRETCHES_MAX)
  const clean = run.findIndex(({ dead }) => dead.count === 0)
  return clean === -1 ? run : run.slice(0, clean)
}

/** Whether so many tombstones are held that everything must be reclaimed, oldest first. */
export function holdsTooMuch(stretches: Stretches): boolean {
  const bytes = sum(stretches, ({ heldBytes }) => heldBytes)
  const records = sum(stretches, ({ heldRecords }) => heldRecords)
  return bytes > byteLimit(stretches, HELD_SHARE_MAX) || records > recordLimit(stretches) / 2
}

/** Returns as much of the run as can be rewritten in `freeBytes`. A failed write would be fatal. */
export function partThatFits(stretches: Stretches, run: StretchRun, freeBytes: number): StretchRun {
  let runBytes = EDGE_STRETCHES_MAX * stretches.maxBytes
  let storeBytes = stretches.liveBytes + stretches.deadBytes
  let length = 0
  for (const [position, { liveBytes, deadBytes }] of run.entries()) {
    runBytes += Math.max(0, liveBytes)
    storeBytes -= deadBytes
    if (COPIES_MAX * Math.min(runBytes, storeBytes) <= freeBytes) length = position + 1
  }
  return run.slice(0, length)
}

interface RatedRun {
  /** Undefined if nothing can be gained. */
  readonly run: StretchRun | undefined
  /** The gain for each byte that is rewritten. */
  readonly gainPerByte: number
}

function bestRun({ all, maxBytes }: Stretches, gainOf: (stretch: Stretch) => number): RatedRun {
  let best: RatedRun = { run: undefined, gainPerByte: 0 }
  for (const [position, first] of all.entries()) {
    if (gainOf(first) === 0) continue
    const longest = all.slice(position, position + RUN_STRETCHES_MAX)
    let length = 0
    let gain = 0
    let rewrittenBytes = EDGE_STRETCHES * maxBytes
    for (const stretch of longest) {
      length++
      gain += gainOf(stretch)
      rewrittenBytes += Math.max(0, stretch.liveBytes) + stretch.heldBytes
      const gainPerByte = gain / rewrittenBytes
      if (gainPerByte > best.gainPerByte) best = { run: longest.slice(0, length), gainPerByte }
    }
  }
  return best
}

function byteLimit({ liveBytes, maxBytes }: Stretches, share: number): number {
  return Math.max(share * liveBytes, EDGE_STRETCHES * maxBytes)
}

function recordLimit({ liveRecords, maxRecords }: Stretches): number {
  return Math.max(liveRecords, DEAD_STRETCHES_MAX * maxRecords)
}

function sum({ all }: Stretches, numberOf: (stretch: Stretch) => number): number {
  return all.reduce((total, stretch) => total + numberOf(stretch), 0)
}
