/** Works out from the names of one history's files which times and revisions it can restore. */

import type { ChainId, LogFile, PointFile } from './chain-names.ts'
import type { PlainPosition } from './history-names.ts'
import { furthest, isBeyond, type Position } from './position.ts'

/** The files of one history. Each list is oldest first. */
export interface Chain extends ChainId {
  /** The snapshots of a continuous backup, which the log connects. */
  readonly snapshots: PointFile[]
  readonly log: (LogFile & { readonly bytes: number })[]
  /** The rejections and closings. */
  readonly marks: PointFile[]
  readonly plain: (PlainPosition & { readonly name: string })[]
  bytes: number
}

/** A chain that has at least one span. */
export interface SavedChain extends Chain {
  readonly spans: readonly Span[]
  readonly newest: Span
  readonly end: Position
}

export interface Snapshot {
  readonly name: string
  readonly at: Position
}

/** A stretch of a history without a missing file. A plain snapshot is one of its own. */
export interface Span {
  readonly chain: Chain
  /** Empty if the log's first snapshot is missing. Nothing can be restored then. */
  readonly snapshots: Snapshot[]
  readonly from: Position
  readonly to: Position
  /** The end of the files before the chain's next span. Beyond `to`, a file is missing. */
  extent: Position
  /** False for a snapshot whose log has expired. */
  hasLog: boolean
  readonly isRejected?: boolean
  readonly isPlain?: boolean
}

/** A time that the backup should cover, but does not. */
export interface Hole {
  readonly from: Position
  readonly to: Position
}

/** Returns the last position that a span claims to restore. */
export function endOf({ isRejected, to, extent }: Span): Position {
  return isRejected === true ? to : extent
}

/** Whether a restore reaches the span's last file, as far as the names show. */
export function isSound({ snapshots, to, extent, isRejected }: Span): boolean {
  return snapshots.length > 0 && isRejected !== true && !isBeyond(extent, to)
}

/** Returns the mark at which the log after a snapshot can no longer be trusted. */
export function rejectionAfter({ marks }: Chain, base: Position): PointFile | undefined {
  return marks.find(({ kind, at }) => kind === 'rejected' && at.timeMs >= base.timeMs)
}

/** Takes the spans of one cluster, oldest first. */
export function holesOf(spans: readonly Span[]): Hole[] {
  const holes: Hole[] = []
  let last: Span | undefined
  for (const span of spans.filter(({ isPlain }) => isPlain !== true)) {
    if (last?.hasLog === true && isBeyond(span.from, last.to)) {
      holes.push({ from: last.to, to: furthest(span.from, { ...last.to, revision: 0 }) })
    }
    last = span
  }
  if (last !== undefined && isBeyond(last.extent, last.to)) {
    holes.push({ from: last.to, to: last.extent })
  }
  return holes
}

/** Returns the times within a span at which no writer had contact to the source. */
export function silencesOf({ chain: { log }, from, to }: Span): Hole[] {
  const silences: Hole[] = []
  let reached = from
  for (const file of log) {
    if (file.kind === 'silence' || file.from.timeMs >= to.timeMs) continue
    if (file.from.timeMs > reached.timeMs) silences.push({ from: reached, to: file.from })
    reached = furthest(reached, file.to)
  }
  return silences
}

/** Returns the spans in the order of their last revisions. */
export function spansOf(chain: Chain): Span[] {
  const spans: Span[] = []
  for (const snapshot of chain.snapshots) {
    const last = spans.at(-1)
    if (last !== undefined && !isBeyond(snapshot.at, last.to)) last.snapshots.push(snapshot)
    else spans.push(spanFrom(chain, snapshot))
  }
  for (const file of chain.log) {
    let span = spans.findLast(({ from }) => isBeyond(file.to, from))
    if (span === undefined) {
      const { from } = file
      span = { chain, snapshots: [], from, to: from, extent: from, hasLog: true }
      spans.unshift(span)
    }
    span.hasLog = true
    if (file.kind === 'revisions') span.extent = furthest(span.extent, file.to)
  }
  for (const { name, revision, timeMs } of chain.plain) {
    const at = { revision, timeMs }
    const snapshots = [{ name, at }]
    spans.push({ chain, snapshots, from: at, to: at, extent: at, hasLog: false, isPlain: true })
  }
  return spans.sort((a, b) => endOf(a).revision - endOf(b).revision || a.to.timeMs - b.to.timeMs)
}

function spanFrom(chain: Chain, snapshot: Snapshot): Span {
  const from = snapshot.at
  let [reached, to] = [from, from]
  for (const file of chain.log) {
    if (isBeyond(file.from, reached)) continue
    reached = furthest(reached, file.to)
    // The source may have changed during a silence, so the span does not end with one.
    if (file.kind === 'revisions') to = furthest(to, file.to)
  }
  const rejection = rejectionAfter(chain, from)
  const isRejected = rejection !== undefined && !isBeyond(rejection.at, to)
  if (isRejected) to = rejection.at
  const hasLog = isBeyond(reached, from)
  return { chain, snapshots: [snapshot], from, to, extent: to, hasLog, isRejected }
}
