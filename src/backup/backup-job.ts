/**
 * Makes backups, once or repeatedly:
 *
 *     snapshot ─► *.part ─► verify ─► rename ─► prune older backups
 *
 * A failure at any step leaves the existing backups in place.
 */

import { sizeText } from '../base/amounts.ts'
import { NO_PROGRESS, readingProgress, type ProgressPort } from '../base/progress.ts'
import { reasonOf } from '../base/reason.ts'
import { checkSnapshot } from '../server/etcd-files/snapshot-check.ts'
import { BackupFolder, type SourceCluster } from './backup-folder.ts'
import type { BackupStore } from './backup-store.ts'
import type { BackupClock, BackupSource, BackupStatus, SavedSnapshot } from './ports.ts'
import type { Retention } from './retention.ts'

export interface BackupJobParts {
  readonly source: BackupSource
  readonly store: BackupStore
  readonly clock: BackupClock
  readonly retention: Retention
  readonly progress?: ProgressPort
  /** Prints a message for the operator. */
  readonly report: (text: string) => void
}

/** The delay after a failure, unless the next backup is due sooner. */
const RETRY_MS = 60_000
/** Timers are limited to 24 days and do not count the time that a machine is suspended. */
const LONGEST_WAIT_MS = 60_000

export class BackupJob {
  readonly #parts: BackupJobParts
  #everyMs = 0
  #snapshot: SavedSnapshot | undefined
  #failures = 0

  constructor(parts: BackupJobParts) {
    this.#parts = parts
  }

  get status(): BackupStatus {
    return { everyMs: this.#everyMs, snapshot: this.#snapshot, failures: this.#failures }
  }

  /** Makes one backup. Rejects if it could not be saved. */
  async run(): Promise<void> {
    const { source, store, clock, retention, report, progress = NO_PROGRESS } = this.#parts
    const folder = new BackupFolder(store)
    const timeMs = clock.wallMs()
    let cluster: SourceCluster
    try {
      cluster = await this.#findSource()
      const { path, ...checked } = await folder.add(cluster, timeMs, async (to) => {
        await source.saveSnapshot(to)
        return progress.during((shown) => checkSnapshot(to, readingProgress(shown, 'verifying')))
      })
      this.#snapshot = { ...checked, timeMs }
      report(`saved ${path}: revision ${checked.revision}, ${sizeText(checked.bytes)}`)
    } catch (error) {
      this.#failures++
      throw error
    }
    for (const path of await folder.prune(cluster, retention, timeMs)) report(`removed ${path}`)
  }

  /** Makes a backup every `everyMs`, counting from the newest one that is not in the future. */
  async repeat(everyMs: number): Promise<never> {
    const { store, clock, report } = this.#parts
    this.#everyMs = everyMs
    const nowMs = clock.wallMs()
    // The next backup reports why the folder cannot be read.
    const backups = await new BackupFolder(store)
      .list(await this.#findSource().catch(() => undefined))
      .catch(() => [])
    const newest = backups.find(({ timeMs }) => timeMs <= nowMs)?.timeMs ?? 0
    this.#snapshot = { timeMs: newest, revision: 0, bytes: 0 }
    for (let dueMs = newest + everyMs; ;) {
      await waitUntil(clock, dueMs, everyMs)
      const startMs = clock.wallMs()
      try {
        await this.run()
        dueMs = startMs + everyMs
      } catch (error) {
        report(`no backup was made: ${reasonOf(error)}`)
        dueMs = startMs + Math.min(everyMs, RETRY_MS)
      }
    }
  }

  async #findSource(): Promise<SourceCluster> {
    const { source } = this.#parts
    return { id: (await source.position()).clusterId, memberIds: await source.memberIds() }
  }
}

/** Returns early if `timeMs` is more than `longestMs` away, which means the clock was set back. */
async function waitUntil(clock: BackupClock, timeMs: number, longestMs: number): Promise<void> {
  for (;;) {
    const leftMs = timeMs - clock.wallMs()
    if (leftMs <= 0 || leftMs > longestMs) return
    await clock.sleep(Math.min(leftMs, LONGEST_WAIT_MS))
  }
}
