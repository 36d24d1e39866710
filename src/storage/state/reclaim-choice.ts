/**
 * Chooses the next run of neighboring revision ranges to reclaim. Reclaiming rewrites the run's
 * live records, so it is best where most is dead.
 */

import type { RevisionRange, RevisionRanges } from './revision-ranges.ts'

/** Limits the size of one merge, and of its batch of deletions. */
const RUN_RANGES_MAX = 16
/** Tables reach beyond both ends of a run, so about this many more ranges are rewritten. */
const EDGE_RANGES = 2
/** At worst, two tables of four ranges reach beyond a run, and a third is written first. */
const EDGE_RANGES_MAX = 12
/** A merge may pass through two levels, and the first copy is freed with a delay. */
const COPIES_MAX = 2
/** Dead bytes may reach this share of the live bytes. */
const DEAD_SHARE_MAX = 0.5
/** Held tombstones may reach this share of the live bytes. */
const HELD_SHARE_MAX = 0.1
/** Dead records take memory. There may be as many as live ones, or as fill this many ranges. */
const DEAD_RANGES_MAX = 128

export type RangeRun = readonly RevisionRange[]

/** Returns a run that frees as much as it rewrites, or the best one if too much is dead. */
export function dueRun(ranges: RevisionRanges, needsSpace = false): RangeRun | undefined {
  const best = bestRun(ranges, ({ deadBytes, heldBytes }) => deadBytes - heldBytes)
  if (best.gainPerByte >= 1 || needsSpace) return best.run
  if (ranges.deadBytes > byteLimit(ranges, DEAD_SHARE_MAX)) return best.run
  if (sum(ranges, ({ dead }) => dead.count) <= recordLimit(ranges)) return undefined
  return bestRun(ranges, ({ dead, heldRecords }) => dead.count - heldRecords).run
}

/** Returns the oldest run with dead records. No older put remains, so it holds no tombstone. */
export function oldestRun({ all }: RevisionRanges): RangeRun | undefined {
  const first = all.findIndex(({ dead }) => dead.count > 0)
  if (first === -1) return undefined
  const run = all.slice(first, first + RUN_RANGES_MAX)
  const clean = run.findIndex(({ dead }) => dead.count === 0)
  return clean === -1 ? run : run.slice(0, clean)
}

/** Whether so many tombstones are held that everything must be reclaimed, oldest first. */
export function holdsTooMuch(ranges: RevisionRanges): boolean {
  const bytes = sum(ranges, ({ heldBytes }) => heldBytes)
  const records = sum(ranges, ({ heldRecords }) => heldRecords)
  return bytes > byteLimit(ranges, HELD_SHARE_MAX) || records > recordLimit(ranges) / 2
}

/** Returns as much of the run as can be rewritten in `freeBytes`. A failed write would be fatal. */
export function partThatFits(ranges: RevisionRanges, run: RangeRun, freeBytes: number): RangeRun {
  let runBytes = EDGE_RANGES_MAX * ranges.maxBytes
  let storeBytes = ranges.liveBytes + ranges.deadBytes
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
  readonly run: RangeRun | undefined
  /** The gain for each byte that is rewritten. */
  readonly gainPerByte: number
}

function bestRun(
  { all, maxBytes }: RevisionRanges,
  gainOf: (range: RevisionRange) => number,
): RatedRun {
  let best: RatedRun = { run: undefined, gainPerByte: 0 }
  for (const [position, first] of all.entries()) {
    if (gainOf(first) === 0) continue
    const longest = all.slice(position, position + RUN_RANGES_MAX)
    let length = 0
    let gain = 0
    let rewrittenBytes = EDGE_RANGES * maxBytes
    for (const range of longest) {
      length++
      gain += gainOf(range)
      rewrittenBytes += Math.max(0, range.liveBytes) + range.heldBytes
      const gainPerByte = gain / rewrittenBytes
      if (gainPerByte > best.gainPerByte) best = { run: longest.slice(0, length), gainPerByte }
    }
  }
  return best
}

function byteLimit({ liveBytes, maxBytes }: RevisionRanges, share: number): number {
  return Math.max(share * liveBytes, EDGE_RANGES * maxBytes)
}

function recordLimit({ liveRecords, maxRecords }: RevisionRanges): number {
  return Math.max(liveRecords, DEAD_RANGES_MAX * maxRecords)
}

function sum({ all }: RevisionRanges, numberOf: (range: RevisionRange) => number): number {
  return all.reduce((total, range) => total + numberOf(range), 0)
}
