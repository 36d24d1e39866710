/**
 * The two supervised jobs of --backup-to: every member's check of its repository, and the leader's
 * backup. They run on the main thread, and only start, watch and stop a `MemberBackup`.
 */

import {
  registerBackupKeys,
  registerBackupMetrics,
  registerBackupRisks,
  registerRestorable,
} from '../../backup/backup-metrics.ts'
import { NO_KEY } from '../../backup/encryption/cipher.ts'
import type { Remote } from '../../backup/sources/port-calls.ts'
import type { BackupStatus } from '../../backup/ports.ts'
import { RevisionTails } from '../../backup/sources/revision-tail.ts'
import { assert } from '../../base/assert.ts'
import type { Logger } from '../../base/ports.ts'
import {
  BackupReport_Restorability as Restorability,
  type BackupReport,
} from '../../codec/generated/quoratepb.ts'
import type { BackupSettings } from '../../config/backup-settings.ts'
import { NO_MEMBER } from '../../raft/types.ts'
import type { QueryCluster } from '../../server/bootstrap/origin.ts'
import type { MemberServer } from '../../server/server.ts'
import { JOB_STOP_MS, type SetProblem, type SupervisedJob } from '../../server/supervisor.ts'
import { delay } from '../../server/turn.ts'
import { Absence, CHECK_WAIT_MS } from './absence.ts'
import type { LeaderStatus } from './leader-backup.ts'
import type { MemberBackup } from './member-backup.ts'
import { memberCalls, type IdentitySettings } from './member-calls.ts'
import type { RepositoryState } from '../repository/repository-keeper.ts'
import { locationKeyOf } from '../repository/repository-texts.ts'
import { DEFAULT_TOKEN } from '../repository/signature.ts'
import { versionOf, type MemberCalls } from '../ports.ts'

/** Starts a `MemberBackup` that asks these calls about its member. */
export type StartBackup = (member: MemberCalls) => RunningBackup

export interface RunningBackup {
  /** The calls reject once it has crashed or has been killed. */
  readonly calls: Remote<MemberBackup>
  /**
   * Resolves when its thread is gone. After a kill, a hung file system may delay that indefinitely.
   */
  readonly ended: Promise<void>
  kill(): void
}

export interface MemberJobParts extends IdentitySettings {
  readonly server: MemberServer
  readonly settings: BackupSettings
  readonly start: StartBackup
  readonly query: QueryCluster
  readonly tailBytes?: number
  readonly logger: Logger
}

/** A backup or a check that takes this long is failing, even without an error: a call may hang. */
const LONGEST_LAG_MS = 60_000
const STATUS_MS = 500
/** A thread that reports no status for this long hangs in its folder. */
const SILENT_MS = 15_000
/** Leaves the supervisor time to end the job. */
const KILL_AFTER_MS = JOB_STOP_MS - 200
/** A repository that hangs holds up each half of a promotion for this long. */
const ROLE_NOTE_MS = 2000
/** Outlasts the watch of a restored cluster. A follower needs it if its leader has no backup. */
const TAKEOVER_WAIT_MS = 60_000
const UNFINISHED = 'it did not finish in time'
const CHECKING = { kind: 'checking' } as const

export function backupJobs(parts: MemberJobParts): SupervisedJob[] {
  const jobs = new BackupJobs(parts)
  return [jobs.backup, jobs.check]
}

class BackupJobs {
  readonly backup: SupervisedJob = {
    name: 'backup',
    isDue: () => this.#isBackupDue(),
    run: (signal, setProblem) => this.#lead(signal, setProblem),
    onStopping: () => this.#onStopping(),
    unfinished: () =>
      this.#unsaved &&
      `this member's backup is incomplete, so keep its data directory: ${this.#unsaved}`,
    onStopped: () => this.#close(),
  }

  readonly check: SupervisedJob = {
    name: 'backup-check',
    isDue: () => this.#isCheckDue(),
    run: (signal, setProblem) => this.#checkRepository(signal, setProblem),
    holdsStart: (waitedMs) => this.#holdsStart(waitedMs),
    startRefusal: () =>
      this.#state?.kind === 'failing' && this.#state.refusesStart ? this.#state.reason : undefined,
    onServing: () => (this.#isStarting = false),
  }

  readonly #parts: MemberJobParts
  readonly #tails: RevisionTails
  readonly #member: MemberCalls
  readonly #absence = new Absence()
  #running: RunningBackup | undefined
  /** The member has led since it began to stop, so it must save what it has acknowledged. */
  #hasLedWhileStopping = false
  #isClosed = false
  #isStarting = true
  #state: RepositoryState | undefined
  #publicKeys: readonly string[] = []
  #writingKey: string | undefined
  /** The facts at the last good check, and the time of the next. Undefined if one is due now. */
  #nextCheck: { readonly version: string; readonly atMs: number } | undefined
  #seen: { appliedIndex: number; isWriter: boolean; version: string } | undefined
  #leader: LeaderStatus | undefined
  /** The Unix time at which this member began to write the backup. */
  #leadingSinceMs = 0
  /** False between turns and after a crash, when `#leader` describes a backup that has ended. */
  #isBackingUp = false
  #hasCrashed = false
  /** Why this member's last turn has left the backup incomplete, until another member leads. */
  #unsaved: string | undefined

  constructor(parts: MemberJobParts) {
    const { server } = parts
    this.#parts = parts
    this.#tails = new RevisionTails(server.view.applier, parts.tailBytes)
    const location = locationKeyOf(parts.settings)
    const phase = {
      isWriter: () => this.#isWriter(),
      isStarting: () => this.#isStarting,
      wasAbsent: () => this.#wasAbsent(),
    }
    this.#member = memberCalls({ ...parts, ...phase, location, tails: this.#tails })
    server.view.onCommit((commit) => this.#tails.onCommit(commit))
    server.reportBackupWith(() => this.#report())
    server.noteRoleWith(() => this.#noteRole())
    server.holdWritesWhile(() => this.#awaitsCheck())
    this.#registerMetrics()
  }

  async #noteRole(): Promise<void> {
    let timer: NodeJS.Timeout | undefined
    const timeUp = new Promise((resolve) => (timer = setTimeout(resolve, ROLE_NOTE_MS)))
    await Promise.race([this.#running?.calls.noteRole().catch(() => undefined), timeUp])
    clearTimeout(timer)
  }

  #isBackupDue(): boolean {
    if (this.#isWriter()) return true
    const { view, identity } = this.#parts.server
    if (![NO_MEMBER, identity.memberId].includes(view.raftNode.leader)) this.#unsaved = undefined
    return false
  }

  #isWriter(): boolean {
    return this.#parts.server.isLeading || (this.#hasLedWhileStopping && !this.#isClosed)
  }

  /** Another member that stops may still hand the leadership to this one. */
  #onStopping(): void {
    const { server } = this.#parts
    this.#hasLedWhileStopping = server.isLeading
    server.observeLeading(() => (this.#hasLedWhileStopping = true))
  }

  #wasAbsent(): boolean {
    const { view } = this.#parts.server
    const hasLeader = view.raftNode.leader !== NO_MEMBER
    return this.#absence.observe(view.wallMs(), hasLeader) || this.#isStarting
  }

  /**
   * A restored cluster serves only once it is known that the old one has stopped writing. Any
   * cluster that has owned no repository yet may be such a one, so it also awaits a slow check.
   */
  #holdsStart(waitedMs: number): boolean {
    const state = this.#state
    const { list } = this.#parts.server.view.applier.repositories
    const hasOwnedOne = list.some(({ number }) => number > 0)
    if (state === undefined) return waitedMs < (hasOwnedOne ? CHECK_WAIT_MS : TAKEOVER_WAIT_MS)
    const isTakingOver = state.kind === 'pending' && state.isTakeover
    return isTakingOver && !this.#isDecided() && waitedMs < TAKEOVER_WAIT_MS
  }

  /** A member that was frozen must not just acknowledge the writes that wait in its sockets. */
  #awaitsCheck(): boolean {
    if (!this.#wasAbsent() || this.#isDecided()) return false
    const isUnreadable = this.#state?.kind === 'failing' && !this.#state.isContested
    return !isUnreadable && this.#absence.awaitsCheck(this.#parts.server.view.wallMs())
  }

  /** The leader has recorded the loss of the repository, after the fence if it has raised one. */
  #isDecided(): boolean {
    return this.#parts.server.view.applier.repositories.isContested
  }

  #isCheckDue(): boolean {
    // The supervisor calls this on every tick, and so keeps track of absences.
    const hasReturned = this.#awaitsCheck() && this.#parts.server.view.raftNode.leader !== NO_MEMBER
    if (hasReturned || this.#nextCheck === undefined) return true
    const { version, atMs } = this.#nextCheck
    return this.#nowMs() >= atMs || version !== this.#version()
  }

  /**
   * Returns the version of the member's facts. It is cached, because only an applied entry or a
   * change of leader can alter them.
   */
  #version(): string {
    const { appliedIndex } = this.#parts.server.view.applier
    const isWriter = this.#isWriter()
    if (this.#seen?.appliedIndex !== appliedIndex || this.#seen.isWriter !== isWriter)
      this.#seen = { appliedIndex, isWriter, version: versionOf(this.#member.facts()) }
    return this.#seen.version
  }

  async #checkRepository(signal: AbortSignal, setProblem: SetProblem): Promise<void> {
    const { location } = this.#parts.settings
    const aborted = new Promise<undefined>((resolve) => {
      signal.addEventListener('abort', () => resolve(undefined))
    })
    // The check stays due until it succeeds, so the supervisor retries it after a failure.
    this.#nextCheck = undefined
    while (!signal.aborted) {
      const version = this.#version()
      const beganMs = this.#parts.server.view.wallMs()
      const hung = setTimeout(() => setProblem(`${location} does not respond`), LONGEST_LAG_MS)
      const checking = Promise.race([this.#backup().calls.check(), aborted])
      const result = await checking.finally(() => clearTimeout(hung))
      if (result === undefined) return
      this.#publicKeys = result.publicKeys
      this.#noteWritingKey(result.writingKey)
      this.#absence.onChecked(result.state, beganMs)
      this.#state = result.state ?? this.#state
      if (this.#state?.kind === 'failing') throw new Error(this.#state.reason)
      if (this.#state?.kind === 'ready') {
        this.#nextCheck = { version, atMs: this.#nowMs() + result.pauseMs }
        return
      }
      await delay(result.pauseMs)
    }
  }

  #noteWritingKey(key: string | undefined): void {
    if (key !== undefined && key !== this.#writingKey) {
      const manner = key === NO_KEY ? 'in plain text' : `with the key ${key}`
      this.#parts.logger.info(`when it leads, this member writes backups ${manner}`)
    }
    this.#writingKey = key
  }

  async #lead(signal: AbortSignal, setProblem: SetProblem): Promise<void> {
    const { server, settings, logger } = this.#parts
    assert(!this.#isBackingUp, "the member's last turn as the writer has ended")
    const running = this.#backup()
    this.#leader = undefined
    this.#isBackingUp = true
    this.#unsaved = UNFINISHED
    this.#leadingSinceMs = server.view.wallMs()
    // A thread that crashes again and again must not look healthy in between.
    const healthyFromMs = this.#nowMs() + (this.#hasCrashed ? LONGEST_LAG_MS : 0)
    let isAsking = false
    let answeredMs = this.#nowMs()
    const silence = (limitMs: number): string | undefined =>
      this.#nowMs() - answeredMs > limitMs ? `${settings.location} does not respond` : undefined
    const refresh = (): void => {
      if (this.#nowMs() >= healthyFromMs) setProblem(silence(SILENT_MS) ?? this.#problem())
      if (isAsking) return
      isAsking = true
      void running.calls
        .leaderStatus()
        .then((status) => {
          answeredMs = this.#nowMs()
          if (status?.problem && !this.#leader?.problem) this.#nextCheck = undefined
          this.#leader = status ?? this.#leader
        })
        // `lead` reports a crash.
        .catch(() => undefined)
        .finally(() => (isAsking = false))
    }
    const timers = [setInterval(refresh, STATUS_MS)]
    const leading = running.calls.lead()
    signal.addEventListener('abort', () => {
      this.#isBackingUp = false
      running.calls.stopLeading().catch(() => undefined)
      timers.push(setTimeout(() => running.kill(), KILL_AFTER_MS))
    })
    try {
      const unsaved = await leading.catch((error: unknown) => {
        if (!signal.aborted) throw error
        // A snapshot in progress may outlast the limit, although the log is complete.
        const log = this.#leader?.backup?.log
        return silence(KILL_AFTER_MS / 2) ?? (log === undefined ? UNFINISHED : log.unsaved)
      })
      this.#unsaved = unsaved
      if (unsaved !== undefined)
        logger.warn(`the backup has stopped, and is incomplete: ${unsaved}`)
    } finally {
      for (const timer of timers) clearTimeout(timer)
      this.#isBackingUp = false
      this.#hasCrashed = !signal.aborted
    }
  }

  /** Returns the backup thread, and starts a new one if the previous one has exited. */
  #backup(): RunningBackup {
    if (this.#running !== undefined) return this.#running
    if (this.#isClosed) throw new Error('the member has stopped')
    const running = this.#parts.start(this.#member)
    this.#running = running
    void running.ended.then(() => {
      this.#running = undefined
      this.#tails.clear()
      // A new thread has no state, so it must check the repository at once.
      this.#nextCheck = undefined
    })
    return running
  }

  async #close(): Promise<void> {
    this.#isClosed = true
    this.#running?.kill()
    await this.#running?.ended
  }

  #status(): BackupStatus {
    const { everyMs } = this.#parts.settings
    const safeUntilMs = this.#leadingSinceMs || this.#parts.server.view.wallMs()
    const log = { safeUntilMs, revision: 0, gaps: 0, problems: [], unsaved: undefined }
    return this.#leader?.backup ?? { everyMs, snapshot: undefined, failures: 0, log }
  }

  #lagMs(): number {
    return Math.max(0, this.#parts.server.view.wallMs() - (this.#status().log?.safeUntilMs ?? 0))
  }

  #problem(): string | undefined {
    const isLate = this.#lagMs() > LONGEST_LAG_MS
    return this.#leader?.problem ?? (isLate ? 'it is more than a minute behind' : undefined)
  }

  /**
   * A repository that the leader cannot use counts against a restore, whatever the last answer was.
   */
  #restorability(): Restorability {
    if (!this.#isWriter()) return Restorability.UNKNOWN
    const { kind } = this.#leader?.verdict ?? CHECKING
    if (kind === 'refused' || this.#state?.kind === 'failing') return Restorability.REFUSED
    const isRestorable = kind === 'restorable' && this.#isBackingUp
    return isRestorable ? Restorability.RESTORABLE : Restorability.UNKNOWN
  }

  #report(): BackupReport {
    const { settings, server, settingsAmong } = this.#parts
    const { restart } = settingsAmong(server.view.applier.membership.members)
    const state = this.#state
    const { repositoryId = '', sharers = [], offer = '' } = state?.kind === 'ready' ? state : {}
    return {
      location: locationKeyOf(settings),
      placeId: repositoryId,
      sharers: [...sharers],
      offer,
      listed: [...(restart?.listed ?? [])],
      foundingId: restart?.foundingId ?? '',
      lagMs: this.#isWriter() ? Math.round(this.#lagMs()) : 0,
      restorability: this.#restorability(),
      isStarting: this.#isStarting,
      wasAbsent: this.#wasAbsent(),
      publicKeys: [...this.#publicKeys],
      isContested: state?.kind === 'failing' && state.isContested,
    }
  }

  #hasOwnRepository(): boolean {
    const { view, identity } = this.#parts.server
    const { repositories, membership } = view.applier
    const users = repositories.list.map(({ members }) => members.filter((id) => membership.get(id)))
    const isAlone = users.some((ids) => ids.length === 1 && ids[0] === identity.memberId)
    return isAlone && users.flat().length > 1
  }

  /** Files outlast their period if backups have paused, or an old timeline remains. */
  #plainUntilMs(): number | undefined {
    const { isEncrypted, plainUntilMs } = this.#leader ?? {}
    if (!this.#isWriter() || !isEncrypted || plainUntilMs === undefined) return undefined
    return Math.max(plainUntilMs, this.#parts.server.view.wallMs())
  }

  #registerMetrics(): void {
    const { view, metrics } = this.#parts.server
    const status = (): BackupStatus | undefined => (this.#isWriter() ? this.#status() : undefined)
    registerBackupMetrics(metrics.registry, status, view, true)
    registerRestorable(metrics.registry, () => {
      const restorability = this.#restorability()
      const isKnown = restorability !== Restorability.UNKNOWN
      return isKnown ? restorability === Restorability.RESTORABLE : undefined
    })
    registerBackupKeys(metrics.registry, {
      writing: () => this.#writingKey,
      locked: () => (this.#isWriter() ? (this.#leader?.locked ?? []) : []),
      plainUntilMs: () => this.#plainUntilMs(),
    })
    const { signature } = this.#parts
    registerBackupRisks(metrics.registry, () => ({
      hasOwnRepository: this.#hasOwnRepository(),
      isContested: this.#report().isContested,
      hasKey: this.#publicKeys.length > 0,
      isEncrypted: this.#isWriter() && this.#leader?.isEncrypted === true,
      needsSameUrls:
        this.#member.facts().restart !== undefined && signature.token === DEFAULT_TOKEN,
    }))
  }

  #nowMs(): number {
    return this.#parts.server.view.clock.nowMs()
  }
}
