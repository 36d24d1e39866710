/**
 * Decides which files have expired. It never asks what time it is: snapshots are counted by the
 * periods that have one, and the log by the time that it has recorded. A pause in backups therefore
 * deletes nothing, and neither does a clock that jumps ahead.
 */

import type { Catalog, History, Timeline } from './chain/catalog.ts'
import { noteName, plainName, positionName, recordName } from './chain/history-names.ts'
import { isBeyond } from './chain/position.ts'
import type { Snapshot } from './chain/spans.ts'

export interface Retention {
  readonly hourly: number
  readonly daily: number
  readonly weekly: number
  /** Every second of this period stays restorable. A plain backup has none. */
  readonly revisionsMs?: number
}

const HOUR_MS = 3_600_000
const DAY_MS = 24 * HOUR_MS

export const DEFAULT_RETENTION = { hourly: 24, daily: 7, weekly: 4, revisionsMs: DAY_MS }

/** January 1, 1970 was a Thursday, and weeks begin on Monday. */
const DAYS_BEFORE_THURSDAY = 3
/** The log expires from one snapshot to the next, so its period keeps this many of them. */
const LOG_STEPS = 8

const PERIODS = [
  ['hourly', (timeMs: number) => Math.floor(timeMs / HOUR_MS)],
  ['daily', (timeMs: number) => Math.floor(timeMs / DAY_MS)],
  ['weekly', (timeMs: number) => Math.floor((timeMs / DAY_MS + DAYS_BEFORE_THURSDAY) / 7)],
] as const

/** Takes snapshots oldest first, and keeps the newest and the last of each period that counts. */
export function keptSnapshots(snapshots: readonly Snapshot[], retention: Retention): Set<Snapshot> {
  const kept = PERIODS.flatMap(([name, periodOf]) =>
    lastOfEach(snapshots, periodOf).slice(0, retention[name]),
  )
  return new Set([...snapshots.slice(-1), ...kept])
}

/** Returns the last snapshot of each period, newest first. */
function lastOfEach(
  snapshots: readonly Snapshot[],
  periodOf: (timeMs: number) => number,
): Snapshot[] {
  const last = new Map<number, Snapshot>()
  for (const snapshot of snapshots.toReversed()) {
    const period = periodOf(snapshot.at.timeMs)
    if (!last.has(period)) last.set(period, snapshot)
  }
  return [...last.values()]
}

/**
 * Returns the expired files of a writer's timeline and of those that it has replaced, in an order
 * of removal that leaves no log without its snapshot. Plain and continuous backups prune only their
 * own kind.
 */
export function expiredFiles(catalog: Catalog, own: Timeline, retention: Retention): string[] {
  const family = catalog.timelines.filter((timeline) => timeline.family === own.family)
  const expired = family.flatMap((timeline, index) => {
    const { root, closedBy = Infinity } = timeline
    const next = family.slice(index + 1).find((one) => one.root.clusterId === root.clusterId)
    const endedBy = Math.min(closedBy, next?.root.number ?? Infinity)
    // Another cluster may still be running, and then prunes its own files.
    if (timeline !== own && endedBy === Infinity) return []
    const later = family.filter((one) => one !== timeline && one.last.number >= endedBy)
    const histories = [timeline, ...later].flatMap((one) => one.histories)
    const outlived = histories.slice(0, countOutlived(histories, retention))
    const isOver = outlived.includes(timeline.last)
    return isOver
      ? timeline.histories.flatMap((history) => unneeded(history, new Set(), Infinity, retention))
      : thinned(timeline, outlived, retention)
  })
  return [...expired, ...leftovers(catalog, own)].filter((name) => catalog.names.has(name))
}

/**
 * Counts the histories at the start whose ends have expired. Like the oldest snapshot, an end lasts
 * until the later histories alone fill every period.
 */
function countOutlived(histories: readonly History[], retention: Retention): number {
  let later: Snapshot[] = []
  let leftMs = retention.revisionsMs ?? 0
  for (const [index, history] of [...histories.entries()].toReversed()) {
    later = [...snapshotsOf(history, retention), ...later]
    leftMs = spend(history, leftMs).leftMs
    const isFull = PERIODS.every(([name, of]) => lastOfEach(later, of).length >= retention[name])
    if (later.length > 0 && leftMs === 0 && isFull) return index
  }
  return 0
}

function thinned({ histories }: Timeline, outlived: History[], retention: Retention): string[] {
  const snapshots = histories.flatMap((history) => snapshotsOf(history, retention))
  const kept = keptSnapshots(snapshots, retention)
  let leftMs = retention.revisionsMs ?? 0
  return histories.toReversed().flatMap((history) => {
    const spent = spend(history, leftMs)
    leftMs = spent.leftMs
    const last = outlived.includes(history) ? undefined : snapshotsOf(history, retention).at(-1)
    if (last !== undefined) kept.add(last)
    return unneeded(history, kept, Math.min(spent.startMs, last?.at.timeMs ?? Infinity), retention)
  })
}

function snapshotsOf({ spans }: History, { revisionsMs }: Retention): Snapshot[] {
  const isPlain = revisionsMs === undefined
  return spans.flatMap((span) => ((span.isPlain === true) === isPlain ? span.snapshots : []))
}

/** Goes back from the end of a history's log by `leftMs` of recorded time. Silences do not count. */
function spend({ log }: History, leftMs: number): { startMs: number; leftMs: number } {
  let startMs = Infinity
  for (const { kind, from, to } of log.toSorted((a, b) => b.to.timeMs - a.to.timeMs)) {
    if (kind === 'silence' || leftMs === 0 || from.timeMs >= startMs) continue
    const endMs = Math.min(startMs, to.timeMs)
    startMs = Math.max(from.timeMs, endMs - leftMs)
    leftMs -= endMs - startMs
  }
  return { startMs: leftMs > 0 ? -Infinity : startMs, leftMs }
}

/** Returns the files that are not `kept`, and not needed to restore the times from `startMs` on. */
function unneeded(
  history: History,
  kept: ReadonlySet<Snapshot>,
  startMs: number,
  retention: Retention,
): string[] {
  const { revisionsMs } = retention
  const surplus = snapshotsOf(history, retention).filter((snapshot) => !kept.has(snapshot))
  if (revisionsMs === undefined) return surplus.toReversed().map(({ name }) => name)
  const bases = history.spans.flatMap(({ snapshots, extent, isPlain }) => {
    if (isPlain === true || extent.timeMs < startMs) return []
    const first = Math.max(
      0,
      snapshots.findLastIndex(({ at }) => at.timeMs <= startMs),
    )
    const step = (timeMs: number): number => Math.floor((timeMs * LOG_STEPS) / revisionsMs)
    return [...snapshots.slice(first, first + 1), ...lastOfEach(snapshots.slice(first), step)]
  })
  const log = history.log.filter(
    ({ to }) => to.timeMs <= startMs && !bases.some(({ at }) => isBeyond(to, at)),
  )
  const rejections = history.marks.filter(
    ({ kind }) => kind === 'rejected' && log.length === history.log.length,
  )
  const snapshots = surplus.filter((snapshot) => !bases.includes(snapshot))
  return [...log.toReversed(), ...rejections, ...snapshots].map(({ name }) => name)
}

/** Returns the small files that describe data which is gone. */
function leftovers(catalog: Catalog, own: Timeline): string[] {
  const { timelines, records, notes, positions, names } = catalog
  const histories = timelines.flatMap((one) => (one.family === own.family ? one.histories : []))
  const clusters = new Set([own.family, ...histories.map(({ clusterId }) => clusterId)])
  for (const { clusterId, parent } of records) {
    if (parent !== undefined && clusters.has(parent.clusterId)) clusters.add(clusterId)
  }
  const firstNumber = Math.min(...histories.map(({ number }) => number))
  const gone = records.filter((one) => clusters.has(one.clusterId) && one.number < firstNumber)
  const times = histories.flatMap(({ spans }) => spans.map(({ from }) => from.timeMs))
  const firstMs = Math.min(...times) - 1000
  const prefixes = gone.map(({ clusterId, chainId }) => `quorate-${clusterId}-${chainId}-`)
  return [
    ...[...names].filter((name) => prefixes.some((prefix) => name.includes(prefix))),
    // The records of restores hold a family together.
    ...gone.filter(({ reason }) => reason !== 'restored').map(recordName),
    ...notes
      .filter((one) => clusters.has(one.parent.clusterId) && one.timeMs < firstMs)
      .map(noteName),
    // A position is written before its snapshot, so the newest may still be waiting for it.
    ...positions
      .filter((one) => clusters.has(one.clusterId) && one.timeMs < own.last.end.timeMs)
      .filter((one) => !names.has(plainName(one)))
      .map(positionName),
  ]
}
