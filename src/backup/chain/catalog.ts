/** Works out from the names in a folder which times and revisions can be restored. */

import { parsePlainName, type Backup } from '../backup-folder.ts'
import type { BackupStore } from '../backup-store.ts'
import { parseChainName, type ChainId, type LogFile, type PointFile } from './chain-names.ts'
import { furthest, isBeyond, type Position } from './position.ts'

/** Snapshots of one history, and the log that connects them. Each list is in order of time. */
export interface Chain extends ChainId {
  readonly snapshots: PointFile[]
  readonly log: (LogFile & { readonly bytes: number })[]
  readonly rejections: PointFile[]
}

/** A stretch of a chain without a missing file. */
export interface Span {
  readonly chain: Chain
  /** Empty if the log's first snapshot is missing. Nothing can be restored then. */
  readonly snapshots: PointFile[]
  readonly from: Position
  readonly to: Position
  /** The end of the files before the chain's next span. Beyond `to`, a file is missing. */
  extent: Position
  /** False for a snapshot whose log has expired. */
  hasLog: boolean
  readonly isRejected: boolean
}

/** A time that the backup should cover, but does not. */
export interface Hole {
  readonly from: Position
  readonly to: Position
}

export interface ClusterCatalog {
  /** Empty for plain snapshots of a release that did not name the cluster. */
  readonly clusterId: string
  readonly chains: readonly Chain[]
  /** In order of their starts. */
  readonly spans: readonly Span[]
  /** The snapshots of `quorate backup` without `--continuous`, oldest first. */
  readonly plain: readonly Backup[]
}

export async function readCatalog(store: BackupStore): Promise<readonly ClusterCatalog[]> {
  const clusters = new Map<string, { chains: Map<string, Chain>; plain: Backup[] }>()
  const clusterOf = (id = '') => entryOf(clusters, id, { chains: new Map(), plain: [] })
  // The listing is sorted by name, and so by time within a chain.
  for (const { name, bytes } of await store.list('quorate-')) {
    const plain = parsePlainName(name)
    if (plain !== undefined) clusterOf(plain.clusterId).plain.push({ name, timeMs: plain.timeMs })
    const file = parseChainName(name)
    if (file === undefined) continue
    const { clusterId, chainId } = file
    const empty = { clusterId, chainId, snapshots: [], log: [], rejections: [] }
    const chain = entryOf<Chain>(clusterOf(clusterId).chains, chainId, empty)
    if ('from' in file) chain.log.push({ ...file, bytes })
    else (file.kind === 'db' ? chain.snapshots : chain.rejections).push(file)
  }
  return [...clusters].map(([clusterId, { chains: byId, plain }]) => {
    const chains = [...byId.values()]
    // A merged file comes before its parts.
    for (const { log } of chains) {
      log.sort((a, b) => a.from.timeMs - b.from.timeMs || b.to.timeMs - a.to.timeMs)
    }
    const spans = chains.flatMap(spansOf).toSorted((a, b) => a.from.timeMs - b.from.timeMs)
    return { clusterId, chains, spans, plain }
  })
}

export async function readClusterCatalog(
  store: BackupStore,
  clusterId: string,
): Promise<ClusterCatalog> {
  const found = (await readCatalog(store)).find((one) => one.clusterId === clusterId)
  return found ?? { clusterId, chains: [], spans: [], plain: [] }
}

/** Returns the mark at which the log after a snapshot can no longer be trusted. */
export function rejectionAfter({ rejections }: Chain, base: Position): PointFile | undefined {
  return rejections.find(({ at }) => at.timeMs >= base.timeMs)
}

/** A clock that is ahead by more than this is wrong. */
export const CLOCK_SKEW_MS = 60_000
/** Two writers that stop within this time have stopped for the same reason. */
const CONCURRENT_MS = 30_000

/** Returns the span with the latest state. Spans dated in the future count only if all are. */
export function newestSpan(spans: readonly Span[], nowMs: number): Span | undefined {
  const endOf = (span: Span): Position => (span.isRejected ? span.to : span.extent)
  const past = spans.filter((span) => endOf(span).timeMs <= nowMs + CLOCK_SKEW_MS)
  const byEnd = (past.length > 0 ? past : spans).toSorted(
    (a, b) => endOf(b).timeMs - endOf(a).timeMs,
  )
  const [last] = byEnd
  if (last === undefined) return undefined
  const sinceMs = Math.max(last.from.timeMs, endOf(last).timeMs - CONCURRENT_MS)
  const concurrent = byEnd.filter((span) => endOf(span).timeMs >= sinceMs)
  // A damaged chain is still written for a moment after the snapshot that replaces it.
  return concurrent.toSorted(
    (a, b) => endOf(b).revision - endOf(a).revision || Number(isSound(b)) - Number(isSound(a)),
  )[0]
}

/** Whether a restore reaches the span's last file, as far as the names show. */
export function isSound({ snapshots, to, extent, isRejected }: Span): boolean {
  return snapshots.length > 0 && !isRejected && !isBeyond(extent, to)
}

export function holesOf({ spans }: ClusterCatalog): Hole[] {
  const holes: Hole[] = []
  let reach: Span | undefined
  for (const span of spans) {
    if (reach?.hasLog === true && isBeyond(span.from, reach.to)) {
      holes.push({ from: reach.to, to: furthest(span.from, { ...reach.to, revision: 0 }) })
    } else if (reach !== undefined && span.to.timeMs < reach.to.timeMs) continue
    reach = span
  }
  if (reach !== undefined && isBeyond(reach.extent, reach.to)) {
    holes.push({ from: reach.to, to: reach.extent })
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

function spansOf(chain: Chain): Span[] {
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
      span = { chain, snapshots: [], from, to: from, extent: from, hasLog: true, isRejected: false }
      spans.unshift(span)
    }
    span.hasLog = true
    if (file.kind === 'revisions') span.extent = furthest(span.extent, file.to)
  }
  return spans
}

function spanFrom(chain: Chain, snapshot: PointFile): Span {
  const from = snapshot.at
  let [reached, to] = [from, from]
  for (const file of chain.log) {
    if (isBeyond(file.from, reached)) continue
    reached = furthest(reached, file.to)
    // A silence at the end says nothing about the source.
    if (file.kind === 'revisions') to = furthest(to, file.to)
  }
  const rejection = rejectionAfter(chain, from)
  const isRejected = rejection !== undefined && !isBeyond(rejection.at, to)
  if (isRejected) to = rejection.at
  const hasLog = isBeyond(reached, from)
  return { chain, snapshots: [snapshot], from, to, extent: to, hasLog, isRejected }
}

function entryOf<Value>(map: Map<string, Value>, key: string, initial: Value): Value {
  if (!map.has(key)) map.set(key, initial)
  return map.get(key) ?? initial
}
