/** Chooses the files from which a backup's state at a revision or a time is read. */

import { keysText } from '../../base/amounts.ts'
import { checkSnapshot } from '../../server/etcd-files/snapshot-check.ts'
import type { BackupStore } from '../backup-store.ts'
import { readCatalog, type Catalog, type History, type Timeline } from './catalog.ts'
import { pointFile } from './chain-names.ts'
import { HistoryDigest } from './history-digest.ts'
import { REASONS } from './history-names.ts'
import { ChainDamage } from './log-reader.ts'
import {
  readPoint,
  type Point,
  type PointSink,
  type PointState,
  type Target,
} from './point-reader.ts'
import { isBeyond, timeText } from './position.ts'
import { endOf, holesOf, silencesOf, type Span } from './spans.ts'

export interface BackupTarget extends Target {
  /** Needed if the place has the backups of unrelated clusters. */
  readonly clusterId?: string | undefined
  /** A history's number. Needed if several have the target. */
  readonly history?: number | undefined
}

export class NoBackups extends Error {
  override readonly name = 'NoBackups'
}

export interface ChosenPoint {
  readonly catalog: Catalog
  readonly history: History
  readonly clusterId: string
  /** For a target that is a time, only reading finds the revision, and this is the first possible. */
  readonly revision: number
  /** The time of the state. For a target that is a revision, only reading finds it. */
  readonly timeMs: number | undefined
  /**
   * Starts from the last snapshot before the point, or else from the first that the log connects.
   * Rejects with one sentence, which names a damaged or missing file.
   */
  read(sink: PointSink, isFromStart?: boolean): Promise<PointState>
}

interface Choice {
  readonly span: Span
  readonly point: Point
  readonly timeMs?: number | undefined
  /** Says why the state may not be the one that the user expects. */
  readonly warning?: string | undefined
}

/** The part of a timeline that a target may come from. */
interface Scope {
  readonly store: BackupStore
  readonly spans: readonly Span[]
  /** Advises the last revision that a span has. */
  readonly advise: (span: Span, revision: number) => string
}

/** An idle backup logs its progress every 10 seconds, so a shorter distance is no news. */
const STALE_MS = 15_000
const SEE_LIST = 'see "quorate backup FOLDER --list"'

/** Rejects if the backup does not have the target, and with the choices if it has several. */
export async function choosePoint(store: BackupStore, target: BackupTarget): Promise<ChosenPoint> {
  const catalog = await readCatalog(store)
  const candidates = withTarget(timelinesFor(catalog, target), target)
  const [timeline, rival] = candidates
  if (timeline === undefined || rival !== undefined) throw await refusal(store, candidates, target)
  const { histories, last } = timeline
  const historyOf = (span: Span): History => histories.find((one) => one === span.chain) ?? last
  const advise = (span: Span, revision: number): string => {
    const flag = catalog.timelines.length > 1 ? `--history ${historyOf(span).number} ` : ''
    return `the last revision before that is ${revision}: use ${flag}--rev ${revision}`
  }
  const scope = { store, spans: histories.flatMap(({ spans }) => spans), advise }
  const { revision, timeMs } = target
  let choice: Choice
  if (revision !== undefined) choice = await atRevision(scope, revision, timeMs)
  else choice = timeMs === undefined ? newestOf(last) : atTime(scope, timeMs)
  const { span, point, warning } = choice
  return {
    catalog,
    history: historyOf(span),
    clusterId: last.clusterId,
    revision: revision ?? (timeMs === undefined ? endOf(span) : span.from).revision,
    timeMs: choice.timeMs,
    read: async (sink, isFromStart = false) => {
      if (warning !== undefined) sink.warn?.(warning)
      try {
        const bases = isFromStart ? point.bases.toReversed() : point.bases
        return await readPoint(store, { ...point, bases }, sink)
      } catch (error) {
        if (!(error instanceof ChainDamage)) throw error
        throw new Error(`${error.message}; ${adviceAfter(error, scope, span)}`, { cause: error })
      }
    },
  }
}

/** Returns the timelines of one family of clusters, cut down to the history that the user names. */
function timelinesFor({ timelines }: Catalog, { clusterId, history }: BackupTarget): Timeline[] {
  if (timelines.length === 0) throw new NoBackups('it has no backups')
  const named = timelines.filter(({ family }) => family !== '')
  const all = named.length > 0 && history === undefined ? named : timelines
  const own = all.filter(({ root }) => root.clusterId === (clusterId ?? root.clusterId))
  if (own.length === 0) throw new Error(`it has no backups of cluster ${clusterId}; ${SEE_LIST}`)
  const found = own.flatMap((timeline) => {
    const histories = timeline.histories.filter(({ number }) => number === (history ?? number))
    const last = histories.at(-1)
    return last === undefined ? [] : [{ ...timeline, histories, last }]
  })
  if (found.length === 0) throw new Error(`it has no history ${history}; ${SEE_LIST}`)
  if (new Set(found.map(({ family }) => family)).size === 1) return found
  const ids = [...new Set(found.map(({ root }) => root.clusterId))].toSorted().join(', ')
  throw new Error(`it has backups of several clusters (${ids}); choose one with --cluster-id`)
}

/** Returns the timelines that the target may mean, or one whose error explains why none has it. */
function withTarget(timelines: Timeline[], { revision, timeMs }: Target): Timeline[] {
  if (revision !== undefined) {
    const passed = timelines.filter(({ root: { reason, parent }, last: { end } }) => {
      const isOwn =
        reason !== 'restored' || !parent || revision >= parent.revision + (parent.bump || 1)
      return isOwn && (revision <= end.revision || end.revision === 0)
    })
    return passed.length > 0 ? passed : timelines.slice(-1)
  }
  if (timeMs === undefined) {
    const open = timelines.filter(({ closedBy }) => closedBy === undefined)
    return open.length > 0 ? open : timelines
  }
  const started = timelines.filter((timeline) => startMsOf(timeline) <= timeMs)
  const latest = started.pop()
  if (latest === undefined) return timelines.slice(0, 1)
  // Two clusters ran at once, or a clock was wrong.
  const sinceMs = Math.max(startMsOf(latest), Math.min(timeMs, latest.last.end.timeMs) - STALE_MS)
  return [...started.filter(({ last }) => last.end.timeMs > sinceMs), latest]
}

function startMsOf({ histories }: Timeline): number {
  return Math.min(...histories.flatMap(({ spans }) => spans.map(({ from }) => from.timeMs)))
}

async function refusal(
  store: BackupStore,
  timelines: readonly Timeline[],
  { revision = Infinity, timeMs = Infinity }: Target,
): Promise<Error> {
  const chosen = { revision, timeMs }
  const choices: string[] = []
  for (const { root, histories, last } of timelines) {
    const history =
      histories.findLast(({ spans }) => spans.some(({ from }) => !isBeyond(from, chosen))) ?? last
    const digest = new HistoryDigest()
    const contents = await readPoint(store, newestOf(history).point, { add: digest.add }).then(
      (state) => `revision ${state.revision} with ${keysText(digest.keys)}`,
      () => `revision ${history.end.revision}, which cannot be read`,
    )
    const since = root.parent === undefined ? '' : `, since ${REASONS[root.reason]}`
    choices.push(
      `--history ${history.number} (${contents}, saved ${timeText(history.end.timeMs)}${since})`,
    )
  }
  const what =
    revision < Infinity
      ? `revision ${revision}`
      : timeMs < Infinity
        ? 'that time'
        : 'the newest state'
  return new Error(`its histories disagree on ${what}; choose ${choices.join(' or ')}`)
}

function newestOf({ newest, end }: History): Choice {
  return { ...inSpan(newest, {}), timeMs: end.timeMs }
}

/** With a time too, it repeats exactly what an earlier restore has chosen. */
async function atRevision(
  { store, spans, advise }: Scope,
  revision: number,
  timeMs: number | undefined,
): Promise<Choice> {
  const exact = spans.find(({ isPlain, from }) => isPlain === true && from.timeMs === timeMs)
  const started = spans.filter((span) => span.isPlain !== true && span.from.revision <= revision)
  const having = started.findLast(
    (span) => span.snapshots.length > 0 && revision <= span.to.revision,
  )
  if (having !== undefined && exact === undefined) return inSpan(having, { revision, timeMs })
  // A snapshot also has the revisions since its last compaction.
  for (const span of exact === undefined ? spans : [exact]) {
    for (const base of span.snapshots) {
      if (base.at.revision > 0 && base.at.revision < revision) continue
      const found = await store.withFile(base.name, checkSnapshot).catch(() => undefined)
      if (found === undefined || found.revision < revision) continue
      if (found.compactedRevision > revision) return lacking(revision, started, spans, advise)
      const warning = `the users and leases are those of ${timeText(base.at.timeMs)}, at revision ${found.revision}`
      const point = { bases: [base], revision }
      return { span, point, warning: found.revision > revision ? warning : undefined }
    }
  }
  return lacking(revision, started, spans, advise)
}

/** Returns a span whose reading names the missing file, or throws. */
function lacking(
  revision: number,
  started: readonly Span[],
  spans: readonly Span[],
  advise: Scope['advise'],
): Choice {
  const broken = started.findLast(({ extent }) => revision <= extent.revision)
  if (broken !== undefined) return inSpan(broken, { revision })
  const before = spans.findLast(({ to }) => to.revision > 0 && to.revision < revision)
  const advice = before === undefined ? SEE_LIST : advise(before, before.to.revision)
  throw new Error(`it does not have revision ${revision}; ${advice}`)
}

function atTime({ spans, advise }: Scope, timeMs: number): Choice {
  const started = spans.filter(({ from }) => from.timeMs <= timeMs)
  const span = started.findLast(({ isPlain }) => isPlain !== true)
  const plain = started.findLast(({ isPlain }) => isPlain === true)
  const stale = (lastMs: number): string =>
    `the last state before ${timeText(timeMs)} is that of ${timeText(lastMs)}`
  if (plain !== undefined && plain.to.timeMs > (span?.to.timeMs ?? 0)) {
    return { ...inSpan(plain, {}), timeMs: plain.to.timeMs, warning: stale(plain.to.timeMs) }
  }
  if (span === undefined) {
    const firstMs = Math.min(...spans.map(({ from }) => from.timeMs))
    throw new Error(`it begins at ${timeText(firstMs + 999)}, after ${timeText(timeMs)}`)
  }
  if (timeMs <= span.to.timeMs || isBeyond(span.extent, span.to)) {
    const silence = silencesOf(span).find(
      ({ from, to }) => from.timeMs < timeMs && timeMs <= to.timeMs,
    )
    const warning =
      silence && `the backup had no contact to the source: ${stale(silence.from.timeMs)}`
    return { ...inSpan(span, { timeMs }), timeMs: silence?.from.timeMs ?? timeMs, warning }
  }
  const endMs = span.to.timeMs
  const hole = holesOf(spans).find(({ from }) => from === span.to)
  // The list rounds times to seconds.
  if (hole !== undefined && Math.floor(timeMs / 1000) > Math.ceil(endMs / 1000)) {
    const between = `from ${timeText(hole.from.timeMs)} to ${timeText(hole.to.timeMs)}`
    throw new Error(`it has a hole ${between}; ${advise(span, span.to.revision)}`)
  }
  const warning = timeMs - endMs > STALE_MS ? stale(endMs) : undefined
  return { ...inSpan(span, { timeMs: endMs }), timeMs: endMs, warning }
}

function inSpan(span: Span, target: Target): Choice {
  const { chain, snapshots, from, isPlain } = span
  const limit = { revision: target.revision ?? Infinity, timeMs: target.timeMs ?? Infinity }
  const usable = snapshots.length > 0 ? snapshots : [pointFile(chain, 'db', from)]
  const bases = usable.filter(({ at }) => !isBeyond(at, limit)).toReversed()
  return { span, point: { ...target, chain: isPlain === true ? undefined : chain, bases } }
}

function adviceAfter({ reached }: ChainDamage, { spans, advise }: Scope, span: Span): string {
  if (reached !== undefined) return advise(span, reached.revision)
  const earlier = spans
    .slice(0, spans.indexOf(span))
    .findLast(({ snapshots, to }) => snapshots.length > 0 && to.revision > 0)
  return earlier === undefined ? SEE_LIST : advise(earlier, earlier.to.revision)
}
