/** Chooses the files from which a backup's state at a revision or a time is read. */

import { checkSnapshot } from '../../server/etcd-files/snapshot-check.ts'
import type { EtcdState } from '../../server/etcd-files/etcd-state.ts'
import type { BackupStore } from '../backup-store.ts'
import {
  CLOCK_SKEW_MS,
  holesOf,
  newestSpan,
  readCatalog,
  silencesOf,
  type ClusterCatalog,
  type Span,
} from './catalog.ts'
import { pointFile } from './chain-names.ts'
import { ChainDamage } from './log-reader.ts'
import { readPoint, type Point, type PointSink, type Target } from './point-reader.ts'
import { isBeyond, timeText } from './position.ts'

export interface BackupTarget extends Target {
  /** Needed if the folder has the backups of several clusters. */
  readonly clusterId?: string | undefined
}

export class NoBackups extends Error {
  override readonly name = 'NoBackups'
}

export interface ChosenPoint {
  readonly clusterId: string
  /** Roughly how far the folder's highest revision, of any cluster, lies beyond this point. */
  readonly revisionsAfter: number
  /** Rejects with one sentence, which names a damaged or missing file. */
  read(sink: PointSink): Promise<EtcdState>
}

interface Choice extends Point {
  /** Says why the state may not be the one that the user expects. */
  readonly warning?: string | undefined
}

/** An idle backup logs its progress every 10 seconds, so a shorter distance is no news. */
const STALE_MS = 15_000
const SEE_LIST = 'see "quorate backup FOLDER --list"'

/** Rejects with one sentence if the backup does not have the target. */
export async function choosePoint(store: BackupStore, target: BackupTarget): Promise<ChosenPoint> {
  const clusters = await readCatalog(store)
  const catalog = chooseCluster(clusters, target.clusterId)
  const { revision, timeMs } = target
  let point: Choice
  if (revision !== undefined) point = await atRevision(store, catalog, revision)
  else point = timeMs === undefined ? newest(catalog) : atTime(catalog, timeMs)
  const ends = clusters.flatMap(({ spans }) => spans.map(({ extent }) => extent.revision))
  const near = revision ?? point.chain?.snapshots[0]?.at.revision ?? 0
  return {
    clusterId: catalog.clusterId,
    revisionsAfter: Math.max(near, ...ends) - near,
    read: async (sink) => {
      if (point.warning !== undefined) sink.warn?.(point.warning)
      try {
        return await readPoint(store, point, sink)
      } catch (error) {
        if (!(error instanceof ChainDamage)) throw error
        throw new Error(`${error.message}; ${adviceAfter(error, catalog, point)}`, { cause: error })
      }
    },
  }
}

function chooseCluster(clusters: readonly ClusterCatalog[], id?: string): ClusterCatalog {
  const named = clusters.filter(({ clusterId }) => clusterId !== '')
  const candidates = named.length > 0 ? named : clusters
  const [found, other] = candidates.filter(({ clusterId }) => clusterId === (id ?? clusterId))
  if (found !== undefined && other === undefined) return found
  if (candidates.length === 0) throw new NoBackups('it has no backups')
  const ids = named.map(({ clusterId }) => clusterId).join(', ')
  if (id !== undefined) throw new Error(`it has no backups of cluster ${id}; ${SEE_LIST}`)
  throw new Error(`it has backups of several clusters (${ids}); choose one with --cluster-id`)
}

function newest({ spans, plain }: ClusterCatalog): Choice {
  const nowMs = Date.now()
  const span = newestSpan(spans, nowMs)
  const past = plain.findLast(({ timeMs }) => timeMs <= nowMs + CLOCK_SKEW_MS)
  if (span !== undefined && span.extent.timeMs >= (past?.timeMs ?? 0)) return inSpan(span, {})
  const last = past ?? plain.at(-1)
  if (last === undefined) throw new NoBackups('it has no backups')
  return { bases: [last] }
}

async function atRevision(
  store: BackupStore,
  { spans, plain }: ClusterCatalog,
  revision: number,
): Promise<Choice> {
  const started = spans.filter(({ from }) => from.revision <= revision)
  const having = started.filter((span) => span.snapshots.length > 0 && revision <= span.to.revision)
  const span = newestSpan(having, Date.now())
  if (span !== undefined) {
    const isAmbiguous = having.some(
      ({ to }) => to.timeMs < span.from.timeMs && to.revision > span.from.revision,
    )
    const warning = `the source has reached revision ${revision} more than once; using the last time, and --at for an earlier one`
    return { ...inSpan(span, { revision }), warning: isAmbiguous ? warning : undefined }
  }
  // A snapshot also has the revisions since its last compaction.
  const later = spans
    .flatMap(({ snapshots }) => snapshots)
    .flatMap(({ name, at }) => (at.revision > revision ? [{ name, timeMs: at.timeMs }] : []))
  for (const base of [...later, ...plain].toSorted((a, b) => a.timeMs - b.timeMs)) {
    const found = await store.withFile(base.name, checkSnapshot).catch(() => undefined)
    if (found === undefined || found.revision < revision) continue
    if (found.compactedRevision > revision) break
    const warning = `the users and leases are those of ${timeText(base.timeMs)}, at revision ${found.revision}`
    return { bases: [base], revision, warning: found.revision > revision ? warning : undefined }
  }
  const broken = started.findLast(({ extent }) => revision <= extent.revision)
  if (broken !== undefined) return inSpan(broken, { revision })
  const before = started.reduce((last, { to }) => Math.max(last, to.revision), 0)
  const advice = before === 0 ? SEE_LIST : useRevision(before)
  throw new Error(`it does not have revision ${revision}; ${advice}`)
}

function atTime(catalog: ClusterCatalog, timeMs: number): Choice {
  const started = catalog.spans.filter(({ from }) => from.timeMs <= timeMs)
  const reach = ({ to }: Span): number => Math.min(to.timeMs, timeMs)
  const span = started.toSorted((a, b) => reach(a) - reach(b)).at(-1)
  const plain = catalog.plain.findLast((one) => one.timeMs <= timeMs)
  const stale = (lastMs: number): string =>
    `the last state before ${timeText(timeMs)} is that of ${timeText(lastMs)}`
  if (plain !== undefined && (span === undefined || plain.timeMs > reach(span))) {
    return { bases: [plain], warning: stale(plain.timeMs) }
  }
  if (span === undefined) {
    const starts = [...catalog.spans.map(({ from }) => from), ...catalog.plain]
    const firstMs = Math.min(...starts.map((start) => start.timeMs))
    throw new Error(`it begins at ${timeText(firstMs + 999)}, after ${timeText(timeMs)}`)
  }
  if (timeMs <= span.to.timeMs || isBeyond(span.extent, span.to)) {
    const silence = silencesOf(span).find(
      ({ from, to }) => from.timeMs < timeMs && timeMs <= to.timeMs,
    )
    const warning =
      silence && `the backup had no contact to the source: ${stale(silence.from.timeMs)}`
    return { ...inSpan(span, { timeMs }), warning }
  }
  const hole = holesOf(catalog).find(({ from }) => from === span.to)
  // The list rounds times to seconds.
  if (hole !== undefined && Math.floor(timeMs / 1000) > Math.ceil(span.to.timeMs / 1000)) {
    const between = `from ${timeText(hole.from.timeMs)} to ${timeText(hole.to.timeMs)}`
    throw new Error(`it has a hole ${between}; ${useRevision(span.to.revision)}`)
  }
  const warning = timeMs - span.to.timeMs > STALE_MS ? stale(span.to.timeMs) : undefined
  return { ...inSpan(span, { timeMs: span.to.timeMs }), warning }
}

function inSpan({ chain, snapshots, from }: Span, target: Target): Point {
  const limit = { revision: target.revision ?? Infinity, timeMs: target.timeMs ?? Infinity }
  const usable = snapshots.length > 0 ? snapshots : [pointFile(chain, 'db', from)]
  const bases = usable.flatMap(({ name, at }) =>
    isBeyond(at, limit) ? [] : [{ name, timeMs: at.timeMs }],
  )
  return { ...target, chain, bases: bases.toReversed() }
}

function adviceAfter(
  { reached }: ChainDamage,
  { spans }: ClusterCatalog,
  { bases }: Point,
): string {
  const startMs = bases.at(-1)?.timeMs ?? 0
  const earlier = spans.findLast(
    ({ from, snapshots }) => from.timeMs < startMs && snapshots.length > 0,
  )
  const revision = (reached ?? earlier?.to)?.revision
  return revision === undefined ? SEE_LIST : useRevision(revision)
}

function useRevision(revision: number): string {
  return `the last revision before that is ${revision}: use --rev ${revision}`
}
