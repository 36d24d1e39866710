/**
 * A continuous backup. A recorder logs the revisions, and never waits for the rest:
 *
 *     snapshot ─► log has reached it ─► log gives the same state ─► joins the timeline
 *                        └─────────────────────┴─► otherwise it begins a new timeline
 */

import { sizeText } from '../../base/amounts.ts'
import { assert } from '../../base/assert.ts'
import { SerialQueue } from '../../base/serial-queue.ts'
import type { SmallFiles } from '../backup-store.ts'
import {
  headOf,
  keyOf,
  readCatalog,
  readChain,
  rangesOfCluster,
  type Catalog,
} from '../chain/catalog.ts'
import { checkLog, summarize, type SnapshotSummary } from '../chain/chain-check.ts'
import { parseChainName, pointFile, randomId, type ChainId } from '../chain/chain-names.ts'
import { ChainDamage } from '../chain/log-reader.ts'
import { timeText, type Position } from '../chain/position.ts'
import { gapsOf, isSound, type Snapshot } from '../chain/restorable-ranges.ts'
import {
  adoptOldFiles,
  beginTimeline,
  laggingMember,
  tipOf,
  type Break,
} from '../timeline-start.ts'
import type { BackupClock, BackupSource, BackupStatus, SavedSnapshot } from '../ports.ts'
import { Pruner, type PrunerParts } from '../pruner.ts'
import type { Retention } from '../retention.ts'
import { withNewSnapshot } from '../snapshot-intake.ts'
import { FailureLog } from './failure-log.ts'
import { mergeLog } from './log-merging.ts'
import { withRecentFiles } from './recent-files.ts'
import { OTHER_CLUSTER, Recorder, type RecorderStart } from './recorder.ts'
import { findResumption, lastRangeOf } from './resumption.ts'
import { SnapshotSchedule, type LogState } from './snapshot-schedule.ts'

export interface ContinuousParts extends PrunerParts {
  /** The size of a full log file, of which a few are in memory at once. */
  readonly fileBytes?: number
  readonly source: BackupSource
  readonly clock: BackupClock
  /** The time between two snapshots. */
  readonly everyMs: number
  readonly retention: Required<Retention>
  /** The pause between two polls of leases and users. Defaults to a second. */
  readonly pollMs?: number
  /** The pause between two rounds of merging and pruning. Defaults to a minute. */
  readonly upkeepMs?: number
  /** Returns 8 random hex digits. */
  readonly newId?: () => string
}

interface FailedCheck extends Break {
  /** The log is wrong after this position. */
  readonly trusted?: Position | undefined
}

/** etcd reads the whole backlog for every 1,000 revisions, and holds up its writers meanwhile. */
const FAR_BEHIND_REVISIONS = 100_000
/** The steps that a stop may need: one to continue a chain, and one to take a snapshot. */
const FINAL_STEPS = 2

export class ContinuousBackup {
  readonly #parts: ContinuousParts
  readonly #files: SmallFiles
  readonly #failures: FailureLog
  readonly #schedule: SnapshotSchedule
  readonly #pruner: Pruner
  readonly #pollMs: number
  readonly #newId: () => string
  readonly #startMs: number
  /** The files that could not be merged because they are damaged. */
  readonly #damaged = new Set<string>()
  #recorder: Recorder | undefined
  #saved: (SavedSnapshot & { readonly name?: string; readonly keys?: number }) | undefined
  #gaps = 0
  /** The smallest backlog since the last snapshot. Another snapshot would leave as large a one. */
  #leastBehind = 0
  #reportsUsers = true
  /** The source's, at the last poll that it answered. */
  #usersVersion: string | undefined
  /** Counts the calls of `requestSnapshot`. A snapshot serves those made before it began. */
  #requests = 0
  #servedRequests = 0
  /** The signal of `run`. */
  #signal: AbortSignal | undefined
  readonly #steps = new SerialQueue()
  #isFinishing = false
  /** The source's revision when `finish` began. */
  #finalRevision: number | undefined

  constructor(parts: ContinuousParts) {
    this.#parts = parts
    this.#pollMs = parts.pollMs ?? 1000
    this.#newId = parts.newId ?? randomId
    this.#files = withRecentFiles(parts.store, parts.fileBytes)
    this.#failures = new FailureLog(parts.report)
    this.#schedule = new SnapshotSchedule(parts.everyMs, this.#pollMs)
    this.#pruner = new Pruner(parts)
    this.#startMs = parts.clock.wallMs()
  }

  get status(): BackupStatus {
    const recorder = this.#recorder
    const running = recorder?.break === undefined ? recorder : undefined
    const log = {
      safeUntilMs: recorder?.safeUntilMs ?? this.#startMs,
      revision: recorder?.log.stored.revision ?? 0,
      gaps: this.#gaps,
      problems: this.#failures.current,
      unsaved: this.#unsaved(),
      recorder: running && {
        chainId: running.chain.chainId,
        stored: running.log.stored,
        areUsersSaved: !this.#differsFromUsers(running.log.storedUsersVersion),
        areLeasesSaved: running.areLeasesSaved,
      },
    }
    const { everyMs } = this.#parts
    return { everyMs, snapshot: this.#saved, failures: this.#failures.count, log }
  }

  /**
   * Outlasts every failure. Once `signal` aborts, it writes what it has received and resolves, without
   * asking the source for more. A clean stop calls `finish` first.
   */
  async run(signal: AbortSignal): Promise<void> {
    this.#signal = signal
    signal.addEventListener('abort', () => void this.#recorder?.stop(false), { once: true })
    await Promise.all([this.#snapshotLoop(signal), this.#upkeepLoop(signal)])
    await this.#steps.idle
    await this.#recorder?.stop(false)
  }

  /**
   * Saves all that the source has now: its revisions, its leases, and a last snapshot if the users
   * have changed. It gives up at the first failure, and never rejects. The caller bounds the wait,
   * then aborts the signal of `run`, and finds in `status.log.unsaved` what is missing.
   */
  async finish(): Promise<void> {
    const signal = this.#signal
    assert(signal !== undefined, 'a backup finishes while it runs')
    this.#isFinishing = true
    // A source that is out of reach would only use up the caller's time.
    if (this.#failures.has('follow') && this.#recorder?.break === undefined) return
    const [position] = await Promise.all([
      this.#parts.source.position().catch(() => undefined),
      this.#pollUsers(),
    ])
    if (position === undefined) return
    this.#finalRevision = position.revision
    // The log comes first, because a snapshot may take longer than the caller waits.
    await this.#recorder?.saveUpTo(position.revision)
    for (let steps = 0; steps < FINAL_STEPS && this.#needsFinalSnapshot(); steps++) {
      if (!(await this.#attemptStep(signal, true))) return
      await this.#recorder?.saveUpTo(position.revision)
    }
  }

  /** Asks for a snapshot ahead of the schedule, which checks the log and replaces a damaged chain. */
  requestSnapshot(): void {
    this.#requests++
  }

  #needsFinalSnapshot(): boolean {
    const recorder = this.#recorder
    if (recorder === undefined || recorder.break !== undefined) return true
    return this.#differsFromUsers(recorder.log.usersVersion)
  }

  /** Whether the source is known to have other users than those of a version. */
  #differsFromUsers(version: string): boolean {
    return this.#usersVersion !== undefined && this.#usersVersion !== version
  }

  #unsaved(): string | undefined {
    const recorder = this.#recorder
    const stored = recorder?.log.stored.revision ?? 0
    const received = recorder?.log.received.revision ?? 0
    // Revisions that are written after a stop has begun do not count against it.
    const wanted = this.#finalRevision ?? recorder?.sourceRevision ?? 0
    const unsaved: string[] = []
    if (wanted > received) unsaved.push(`the source has revision ${wanted}`)
    if (recorder !== undefined && this.#differsFromUsers(recorder.log.storedUsersVersion)) {
      unsaved.push('the last change of users is not saved')
    }
    const isRecording = recorder !== undefined && recorder.break === undefined
    const isFailing =
      this.#failures.has('write') || (!isRecording && this.#failures.has('snapshot'))
    if (unsaved.length === 0 && received <= stored && !isFailing) return undefined
    const last =
      recorder === undefined ? 'nothing was saved' : `the last saved revision is ${stored}`
    return [...this.#failures.current, ...unsaved, last].join('; ')
  }

  async #snapshotLoop(signal: AbortSignal): Promise<void> {
    while (!signal.aborted && !this.#isFinishing) {
      await this.#attemptStep(signal, false)
      await this.#parts.clock.sleep(this.#schedule.pauseMs, signal)
    }
  }

  /** Runs a step after the one in progress, and resolves with whether it succeeded. */
  #attemptStep(signal: AbortSignal, isFinal: boolean): Promise<boolean> {
    return this.#steps.run(async () => {
      const error: unknown = await this.#step(signal, isFinal).catch((failure: unknown) => failure)
      this.#schedule.onAttempt(error !== undefined)
      if (!signal.aborted) this.#failures.set('snapshot', error)
      return error === undefined
    })
  }

  /** Continues a chain or takes a snapshot, if either is due. */
  async #step(signal: AbortSignal, isFinal: boolean): Promise<void> {
    const { source, clock } = this.#parts
    if (signal.aborted) return
    const usersVersion = await this.#pollUsers()
    const log = this.#logState()
    const isDue = isFinal
      ? log !== 'blocked' && this.#needsFinalSnapshot()
      : this.#schedule.isDue(log, clock.nowMs())
    if (signal.aborted || !isDue) return
    const { clusterId, revision } = await source.position()
    const recorder = this.#recorder
    let cause: Break | undefined
    if (recorder?.chain.clusterId !== clusterId || recorder.break !== undefined) {
      cause = await this.#resume(clusterId, signal)
      if (cause === undefined) return
    } else if (this.#failures.has('follow') && revision <= recorder.tip.revision) {
      // The snapshot would have nothing new, and the log could not confirm it.
      throw laggingMember(revision, recorder.tip)
    }
    const startMs = clock.nowMs()
    const requests = this.#requests
    await this.#snapshot(clusterId, cause, usersVersion ?? '', signal)
    this.#servedRequests = requests
    this.#leastBehind = Infinity
    this.#schedule.onSaved(log, startMs, clock.nowMs())
    if (!isFinal) await this.#prune(clusterId)
  }

  /** Returns undefined if the source does not say. */
  async #pollUsers(): Promise<string | undefined> {
    if (!this.#reportsUsers) return undefined
    try {
      const version = await this.#parts.source.usersVersion()
      this.#usersVersion = version
      if (version !== undefined) return version
      this.#reportsUsers = false
      this.#parts.report(
        'the source does not report changes of users; each snapshot has them',
        'info',
      )
    } catch {
      // The recorder reports an outage.
    }
    return undefined
  }

  #logState(): LogState {
    const recorder = this.#recorder
    if (recorder === undefined) return 'missing'
    if (this.#failures.has('write')) return 'blocked'
    if (recorder.break !== undefined) return recorder.hasFollowed ? 'missing' : 'false-start'
    const logsUsers = this.#parts.source.usersUnless !== undefined
    const hasOldUsers = !logsUsers && this.#differsFromUsers(recorder.log.usersVersion)
    const { revisionsBehind, sourceRevision } = recorder
    if (sourceRevision > 0) this.#leastBehind = Math.min(this.#leastBehind, revisionsBehind)
    const isFarBehind = revisionsBehind - this.#leastBehind > FAR_BEHIND_REVISIONS
    const isRequested = this.#requests > this.#servedRequests
    return hasOldUsers || isFarBehind || isRequested ? 'insufficient' : 'sufficient'
  }

  /** Continues the cluster's last timeline, which another writer may have begun, or says why not. */
  async #resume(clusterId: string, signal: AbortSignal): Promise<Break | undefined> {
    const { source, store, clock, report } = this.#parts
    const old = this.#recorder
    await old?.log.flush()
    const catalog = await this.#catalog(clusterId)
    const head = headOf(catalog, clusterId)
    const range = head && lastRangeOf(head)
    const isOwn =
      old !== undefined && range !== undefined && keyOf(range.chain) === keyOf(old.chain)
    if (isOwn && old.break !== undefined && old.break.reason !== OTHER_CLUSTER.reason)
      return old.break
    if (head === undefined) return OTHER_CLUSTER
    const start = await findResumption(store, range, clock.wallMs(), signal)
    if ('reason' in start) return start
    // The feed notices a rollback only behind the log, and a plain snapshot may be ahead of it.
    const saved = head.last.end.revision
    if (saved > start.position.revision && (await source.currentRevision()) < saved) {
      return { reason: 'rolled-back', detail: `the source has gone back from revision ${saved}` }
    }
    await adoptOldFiles(store, catalog)
    await old?.stop(false)
    signal.throwIfAborted()
    this.#schedule.onResumed(clock.wallMs() - start.snapshotMs, clock.nowMs())
    this.#saved = { timeMs: start.snapshotMs }
    const { revision, timeMs } = start.position
    report(`continuing after revision ${revision} of ${timeText(timeMs)}`, 'info')
    this.#record(start)
    return undefined
  }

  #record(start: RecorderStart): void {
    const { source, clock, store } = this.#parts
    const { clusterId, chainId } = start.chain
    this.#recorder = new Recorder(
      {
        source,
        clock,
        pollMs: this.#pollMs,
        writeIntervalMs: store.writeIntervalMs,
        fileBytes: this.#parts.fileBytes,
        store: this.#files,
        writer: this.#newId(),
        failures: this.#failures,
      },
      { ...start, chain: { clusterId, chainId } },
    )
  }

  /** Without a `cause`, the snapshot joins the recorder's timeline if it passes the check. */
  async #snapshot(
    clusterId: string,
    cause: Break | undefined,
    usersVersion: string,
    signal: AbortSignal,
  ): Promise<void> {
    const { source, store, clock, report } = this.#parts
    const old = this.#recorder
    const running = cause === undefined ? old : undefined
    const base = running && (await readChain(store, running.chain)).snapshots.at(-1)
    const last = running ? undefined : headOf(await readCatalog(store), clusterId)?.last
    const tip = running?.tip ?? (last && (await tipOf(store, last)))
    const fresh = { clusterId, chainId: this.#newId() }
    const startMs = clock.wallMs()
    const monotonicStartMs = clock.nowMs()
    let downloadedMs = startMs
    const options = {
      source,
      store,
      clusterId,
      scratchName: pointFile(fresh, 'db', { revision: 0, timeMs: startMs }).name,
      // A rollback outweighs any other cause, because it makes a restore ask.
      tip: cause?.reason === 'rolled-back' ? undefined : tip,
      after: base?.at.revision,
      signal,
      onDownloaded: () => {
        downloadedMs = clock.wallMs()
        this.#schedule.onDownloaded(monotonicStartMs, clock.nowMs())
      },
    }
    await withNewSnapshot(options, async ({ path, summary, rollback }) => {
      const { revision, bytes } = summary.state
      const at = { revision, timeMs: downloadedMs }
      let failed: FailedCheck | undefined = rollback ?? cause
      if (running) failed ??= await this.#check(running, base, at, summary, usersVersion)
      signal.throwIfAborted()
      const chain =
        running && failed === undefined ? running.chain : await this.#begin(fresh, revision, failed)
      const { name } = pointFile(chain, 'db', at)
      await store.store(name, path)
      this.#saved = { timeMs: startMs, revision, bytes, name, keys: summary.keys }
      if (failed !== undefined) {
        this.#record({ chain, position: at, records: summary.lastRecords, usersVersion })
        if (old !== undefined) await this.#abandon(old, failed)
      }
      const saved = `saved ${store.locationOf(name)}: revision ${revision}, ${sizeText(bytes)}`
      report(failed === undefined ? `${saved}, matches the revisions before it` : saved, 'info')
    })
  }

  async #begin(fresh: ChainId, revision: number, cause: Break | undefined): Promise<ChainId> {
    const { store } = this.#parts
    const catalog = await readCatalog(store)
    await adoptOldFiles(store, catalog)
    return beginTimeline(store, catalog, fresh, revision, cause)
  }

  /** Returns undefined if the snapshot continues the recorder's chain. */
  async #check(
    recorder: Recorder,
    base: Snapshot | undefined,
    at: Position,
    summary: SnapshotSummary,
    usersVersion: string,
  ): Promise<FailedCheck | undefined> {
    const { store } = this.#parts
    if (base !== undefined && base.at.revision > at.revision)
      throw laggingMember(at.revision, base.at)
    if (!(await recorder.reach(at))) {
      if (recorder.break !== undefined) return recorder.break
      if (recorder.tip.revision < at.revision)
        return { reason: 'behind', detail: 'it is too far behind' }
      throw new Error('the log cannot confirm it, because the source or the store is out of reach')
    }
    await recorder.onSnapshot({ auth: summary.state.auth, version: usersVersion })
    if (base === undefined) return { reason: 'damaged', detail: 'it has no earlier snapshot' }
    try {
      // Only a new writer's first check has to read the earlier snapshot.
      const known = this.#saved?.name === base.name ? this.#saved.keys : undefined
      const keys = known ?? (await store.withFile(base.name, summarize)).keys
      // The check reads the repository, as a restore would, and not the remembered files.
      await checkLog(store, await readChain(store, recorder.chain), { ...base, keys }, summary)
      return undefined
    } catch (error) {
      if (!(error instanceof ChainDamage)) throw error
      // A snapshot of another timeline says nothing against the log.
      return recorder.break ?? { reason: 'damaged', detail: error.message, trusted: error.reached }
    }
  }

  async #abandon(recorder: Recorder, { detail, trusted }: FailedCheck): Promise<void> {
    const { store, report } = this.#parts
    await recorder.stop(true)
    const { revision } = trusted ?? recorder.log.stored
    try {
      if (trusted === undefined) return
      const advice = 'Remove this file to restore the later revisions of this chain anyway.'
      const { name } = pointFile(recorder.chain, 'rejected', trusted)
      await store.write(name, Buffer.from(`The chain failed a check: ${detail}.\n${advice}\n`))
    } finally {
      // Until the file is written, a restore may still choose the old chain.
      const why = recorder.break?.detail ?? detail
      report(
        `the backup has a hole after revision ${revision}, and starts a new chain: ${why}`,
        'warning',
      )
    }
  }

  async #upkeepLoop(signal: AbortSignal): Promise<void> {
    for (;;) {
      await this.#parts.clock.sleep(this.#parts.upkeepMs ?? 60_000, signal)
      if (signal.aborted) return
      if (this.#recorder === undefined) continue
      const error: unknown = await this.#upkeep(this.#recorder).catch((failure: unknown) => failure)
      this.#failures.set('upkeep', error)
    }
  }

  async #upkeep(recorder: Recorder): Promise<void> {
    const { store, report } = this.#parts
    const { clusterId, chainId } = recorder.chain
    await store.removeAbandoned((name) => parseChainName(name)?.clusterId === clusterId)
    const ranges = rangesOfCluster(await this.#prune(clusterId), clusterId)
    const range = ranges.findLast(
      ({ chain, kind }) => chain.chainId === chainId && kind !== 'plain',
    )
    if (range === undefined || !isSound(range)) this.requestSnapshot()
    if (range === undefined || this.#pruner.isForbidden) return
    const files = (await readChain(store, recorder.chain)).log.filter(
      ({ name, writer }) => writer === recorder.writer && !this.#damaged.has(name),
    )
    const onDamage = (name: string, phrase: string): void => {
      report(`${store.locationOf(name)} ${phrase}`, 'warning')
      this.#damaged.add(name)
      this.requestSnapshot()
    }
    const { timeMs } = recorder.log.received
    await mergeLog(this.#files, files, timeMs, onDamage, this.#parts.fileBytes)
  }

  async #prune(clusterId: string): Promise<Catalog> {
    const catalog = await this.#catalog(clusterId)
    await this.#pruner.prune(catalog, headOf(catalog, clusterId))
    return catalog
  }

  async #catalog(clusterId: string): Promise<Catalog> {
    const catalog = await readCatalog(this.#parts.store)
    // The end of a timeline outlasts the period of the log, and then no longer counts as a gap.
    const ranges = rangesOfCluster(catalog, clusterId)
    const sinceMs = (ranges.at(-1)?.to.timeMs ?? 0) - this.#parts.retention.revisionsMs
    this.#gaps = gapsOf(ranges).filter(({ to }) => to.timeMs >= sinceMs).length
    return catalog
  }
}
