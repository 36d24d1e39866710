/**
 * `quorate backup --continuous`. A recorder logs the revisions, and never waits for the rest:
 *
 *     snapshot ─► log has reached it ─► chain gives the same state ─► joins the chain
 *                        └─────────────────────┴─► otherwise it starts a new chain
 */

import { stat } from 'node:fs/promises'
import { sizeText } from '../../base/amounts.ts'
import type { BackupStore } from '../backup-store.ts'
import { holesOf, isSound, readClusterCatalog } from '../chain/catalog.ts'
import { parseChainName, pointFile, randomId, type ChainId } from '../chain/chain-names.ts'
import { timeText, type Position } from '../chain/position.ts'
import type { BackupClock, BackupSource, BackupStatus, SavedSnapshot } from '../ports.ts'
import { checkChain, summarize, type FailedCheck, type SnapshotSummary } from './chain-check.ts'
import { expiredFiles, mergeLog, type ChainRetention } from './chain-upkeep.ts'
import { FailureLog } from './failure-log.ts'
import { Recorder, type RecorderStart } from './recorder.ts'
import { findResumption } from './resumption.ts'

export interface ContinuousParts {
  readonly source: BackupSource
  readonly clock: BackupClock
  readonly store: BackupStore
  /** The time between two snapshots. */
  readonly everyMs: number
  readonly retention: ChainRetention
  /** Prints a message for the operator. */
  readonly report: (text: string) => void
  /** The pause between two polls of leases and users. Defaults to a second. */
  readonly pollMs?: number
  /** The pause between two rounds of merging and pruning. Defaults to a minute. */
  readonly upkeepMs?: number
}

/** The pause after a failed snapshot doubles, up to this many polls. */
const RETRY_POLLS = 60
/** etcd reads the whole backlog for every 1,000 revisions, and holds up its writers meanwhile. */
const FAR_BEHIND_REVISIONS = 100_000
/** A snapshot waits this long for the log to reach its revision. */
const CATCH_UP_MS = 30_000
/** Unscheduled snapshots take at most about one part in this many of the source's time. */
const REST_FACTOR = 10

export class ContinuousBackup {
  readonly #parts: ContinuousParts
  readonly #startMs: number
  #saved: SavedSnapshot | undefined
  #holes = 0
  readonly #failures: FailureLog
  readonly #pollMs: number
  readonly #writer = randomId()
  #recorder: Recorder | undefined
  #mayResume = true
  #snapshotMs = 0
  /** No unscheduled snapshot starts before this reading of `performance.now`. */
  #restUntil = 0
  /**
   * Doubles with each chain that breaks before its first revision. Otherwise a source that compacts
   * faster than a snapshot is saved would fill the store with snapshots, which retention keeps.
   */
  #restartPauseMs = 0
  /** The reading of `performance.now` at which that pause ends. */
  #restartAfter = 0
  #hasAuthStatus = true
  /** Upkeep has found that a file of the chain is missing or damaged. */
  #isSuspect = false
  /** The files that could not be merged because they are damaged. */
  readonly #damaged = new Set<string>()

  constructor(parts: ContinuousParts) {
    this.#parts = parts
    this.#failures = new FailureLog(parts.report)
    this.#pollMs = parts.pollMs ?? 1000
    this.#startMs = parts.clock.wallMs()
  }

  get status(): BackupStatus {
    const log = {
      safeUntilMs: this.#recorder?.safeUntilMs ?? this.#startMs,
      revision: this.#recorder?.log.stored.revision ?? 0,
      holes: this.#holes,
      problems: this.#failures.current,
      unsaved: undefined,
    }
    const { everyMs } = this.#parts
    return { everyMs, snapshot: this.#saved, failures: this.#failures.count, log }
  }

  /** Outlasts every failure. Once `signal` aborts, it writes the last revisions and resolves. */
  async run(signal: AbortSignal): Promise<void> {
    const stop = async (): Promise<void> => {
      await this.#recorder?.stop(false)
    }
    signal.addEventListener('abort', () => void stop(), { once: true })
    await Promise.all([this.#snapshotLoop(signal), this.#upkeepLoop(signal)])
    await stop()
  }

  async #snapshotLoop(signal: AbortSignal): Promise<void> {
    for (let failures = 0; !signal.aborted;) {
      try {
        if (this.#mayResume) await this.#resume(signal)
        const usersVersion = await this.#usersVersion()
        if (!signal.aborted && this.#isSnapshotDue(usersVersion)) {
          await this.#snapshot(usersVersion ?? '', signal)
        }
        failures = 0
        this.#failures.set('snapshot', undefined)
      } catch (error) {
        failures++
        if (!signal.aborted) this.#failures.set('snapshot', error)
      }
      await this.#parts.clock.sleep(
        this.#pollMs * Math.min(2 ** Math.max(0, failures - 1), RETRY_POLLS),
        signal,
      )
    }
  }

  async #resume(signal: AbortSignal): Promise<void> {
    const { store, report } = this.#parts
    const catalog = await readClusterCatalog(store, (await this.#parts.source.position()).clusterId)
    const start = await findResumption(store, catalog, this.#parts.clock.wallMs(), signal)
    this.#mayResume = false
    this.#holes = holesOf(catalog).length
    if (start === undefined) return
    this.#snapshotMs = start.snapshotMs
    this.#saved = { timeMs: start.snapshotMs, revision: 0, bytes: 0 }
    const { revision, timeMs } = start.position
    report(`continuing after revision ${revision} of ${timeText(timeMs)}`)
    this.#record(start)
  }

  #record(start: RecorderStart): void {
    const parts = { ...this.#parts, writer: this.#writer }
    const { clusterId, chainId } = start.chain
    this.#recorder = new Recorder(
      { ...parts, failures: this.#failures, pollMs: this.#pollMs },
      { ...start, chain: { clusterId, chainId } },
    )
  }

  /** Returns undefined if the source does not say. Password hashes are only in snapshots. */
  async #usersVersion(): Promise<string | undefined> {
    if (!this.#hasAuthStatus) return undefined
    try {
      const version = await this.#parts.source.usersVersion()
      if (version !== undefined) return version
      this.#hasAuthStatus = false
      this.#parts.report('the source does not report changes of users; each snapshot has them')
    } catch {
      // The recorder reports an outage.
    }
    return undefined
  }

  #isSnapshotDue(usersVersion: string | undefined): boolean {
    const recorder = this.#recorder
    if (recorder === undefined) return true
    if (recorder.breakReason !== undefined) {
      return recorder.hasFollowed || this.#parts.clock.nowMs() >= this.#restartAfter
    }
    // A snapshot would take the room that the log needs.
    if (this.#failures.has('write')) return false
    if (this.#parts.clock.wallMs() - this.#snapshotMs >= this.#parts.everyMs) return true
    if (this.#parts.clock.nowMs() < this.#restUntil) return false
    const haveUsersChanged =
      usersVersion !== undefined && usersVersion !== recorder.log.usersVersion
    return haveUsersChanged || this.#isSuspect || recorder.revisionsBehind > FAR_BEHIND_REVISIONS
  }

  async #snapshot(usersVersion: string, signal: AbortSignal): Promise<void> {
    const { store, report } = this.#parts
    const old = this.#recorder
    const { clusterId } = await this.#parts.source.position()
    const fresh = { clusterId, chainId: randomId() }
    const [startMs, started] = [this.#parts.clock.wallMs(), this.#parts.clock.nowMs()]
    const scratch = pointFile(fresh, 'db', { revision: 0, timeMs: startMs })
    await store.withScratch(scratch.name, async (path) => {
      await this.#parts.source.saveSnapshot(path)
      const timeMs = this.#parts.clock.wallMs()
      this.#restUntil =
        this.#parts.clock.nowMs() + REST_FACTOR * (this.#parts.clock.nowMs() - started)
      const summary = await summarize(path, signal)
      const at = { revision: summary.state.revision, timeMs }
      const failed = old && (await this.#check(old, clusterId, at, summary, usersVersion, signal))
      signal.throwIfAborted()
      const continues = old !== undefined && failed === undefined
      const { name } = pointFile(continues ? old.chain : fresh, 'db', at)
      const { size: bytes } = await stat(path)
      await store.store(name, path)
      this.#snapshotMs = startMs
      this.#isSuspect = false
      this.#delayRestart(!continues && old?.hasFollowed === false)
      if (!continues) {
        this.#record({ chain: fresh, position: at, records: summary.lastRecords, usersVersion })
        if (old !== undefined && failed !== undefined) await this.#abandon(old, failed)
      }
      this.#saved = { timeMs: startMs, revision: at.revision, bytes }
      const checked = continues ? ', matches the revisions before it' : ''
      report(
        `saved ${store.locationOf(name)}: revision ${at.revision}, ${sizeText(bytes)}${checked}`,
      )
    })
    await this.#prune(clusterId)
  }

  #delayRestart(wasFalseStart: boolean): void {
    const longerMs = Math.min(2 * this.#restartPauseMs + this.#pollMs, this.#parts.everyMs)
    this.#restartPauseMs = wasFalseStart ? longerMs : 0
    this.#restartAfter = this.#parts.clock.nowMs() + this.#restartPauseMs
  }

  /** Returns undefined if the snapshot continues the recorder's chain. */
  async #check(
    recorder: Recorder,
    clusterId: string,
    at: Position,
    summary: SnapshotSummary,
    usersVersion: string,
    signal: AbortSignal,
  ): Promise<FailedCheck | undefined> {
    const { store } = this.#parts
    const cannotContinue = (reason: string) => ({
      reason: recorder.breakReason ?? reason,
      trusted: undefined,
    })
    if (clusterId !== recorder.chain.clusterId)
      return cannotContinue('the source is another cluster')
    if (!(await recorder.reach(at, CATCH_UP_MS))) return cannotContinue('it is too far behind')
    recorder.onSnapshot(summary.state.auth, usersVersion)
    const { chains } = await readClusterCatalog(store, clusterId)
    const chain = chains.find(({ chainId }) => chainId === recorder.chain.chainId)
    const failed = await checkChain(store, chain, summary, signal)
    // A snapshot of another history says nothing against the chain.
    return recorder.breakReason === undefined ? failed : cannotContinue('')
  }

  async #abandon(recorder: Recorder, { reason, trusted }: FailedCheck): Promise<void> {
    const { store, report } = this.#parts
    await recorder.stop(true)
    const { revision } = trusted ?? recorder.log.stored
    try {
      if (trusted === undefined) return
      const advice = 'Remove this file to restore the later revisions of this chain anyway.'
      const { name } = pointFile(recorder.chain, 'rejected', trusted)
      await store.write(name, Buffer.from(`The chain failed a check: ${reason}.\n${advice}\n`))
    } finally {
      // Until the file is written, a restore may still choose the old chain.
      report(`the backup has a hole after revision ${revision}, and starts a new chain: ${reason}`)
    }
  }

  async #upkeepLoop(signal: AbortSignal): Promise<void> {
    for (;;) {
      await this.#parts.clock.sleep(this.#parts.upkeepMs ?? 60_000, signal)
      if (signal.aborted) return
      const chain = this.#recorder?.chain
      if (chain === undefined) continue
      const error: unknown = await this.#upkeep(chain).catch((failure: unknown) => failure)
      this.#failures.set('upkeep', error)
    }
  }

  async #upkeep({ clusterId, chainId }: ChainId): Promise<void> {
    const { store } = this.#parts
    await this.#prune(clusterId)
    await store.removeAbandoned((name) => parseChainName(name)?.clusterId === clusterId)
    const { spans } = await readClusterCatalog(store, clusterId)
    const span = spans.findLast(({ chain }) => chain.chainId === chainId)
    if (span === undefined || !isSound(span)) this.#isSuspect = true
    if (span === undefined) return
    const files = span.chain.log.filter(
      ({ name, writer }) => writer === this.#writer && !this.#damaged.has(name),
    )
    await mergeLog(store, files, this.#parts.clock.wallMs(), (name, phrase) => {
      this.#parts.report(`${store.locationOf(name)} ${phrase}`)
      this.#damaged.add(name)
      this.#isSuspect = true
    })
  }

  async #prune(clusterId: string): Promise<void> {
    const { store, retention, report } = this.#parts
    const catalog = await readClusterCatalog(store, clusterId)
    this.#holes = holesOf(catalog).length
    for (const name of expiredFiles(catalog, retention, this.#parts.clock.wallMs())) {
      await store.remove(name)
      if (name.endsWith('.db')) report(`removed ${store.locationOf(name)}`)
    }
  }
}
