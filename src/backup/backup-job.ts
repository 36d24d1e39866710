/**
 * Makes backups, once or repeatedly:
 *
 *     snapshot ─► *.part ─► verify ─► rename ─► prune older backups
 *
 * A failure at any step leaves the existing backups in place.
 */

import { reasonOf } from '../base/reason.ts'
import { checkSnapshot, type CheckedSnapshot } from '../server/etcd-files/snapshot-check.ts'
import { delay } from '../server/turn.ts'
import { EtcdClient, type ClientOptions } from '../client/etcd-client.ts'
import { sizeText } from '../cli/output.ts'
import { Progress } from '../cli/progress.ts'
import type { BackupFolder } from './backup-folder.ts'
import type { BackupMetrics } from './backup-metrics.ts'
import type { Retention } from './retention.ts'
import { downloadSnapshot } from './snapshot-download.ts'
import { findSource, type SourceCluster } from './source-cluster.ts'

export interface BackupJobParts {
  readonly client: ClientOptions
  readonly folder: BackupFolder
  readonly retention: Retention
  readonly metrics: BackupMetrics
  /** Prints a message for the operator. */
  readonly report: (text: string) => void
}

/** The delay after a failure, unless the next backup is due sooner. */
const RETRY_MS = 60_000
/** Timers are limited to 24 days and do not count the time that a machine is suspended. */
const LONGEST_WAIT_MS = 60_000

export class BackupJob {
  readonly #parts: BackupJobParts

  constructor(parts: BackupJobParts) {
    this.#parts = parts
  }

  /** Makes one backup. Rejects if it could not be saved. */
  async run(): Promise<void> {
    const { folder, retention, metrics, report } = this.#parts
    const timeMs = Date.now()
    const client = new EtcdClient(this.#parts.client)
    let cluster: SourceCluster
    try {
      cluster = await findSource(client)
      const { path, ...checked } = await folder.add(cluster, timeMs, (to) =>
        saveChecked(client, to),
      )
      metrics.countSuccess({ ...checked, timeMs })
      report(`saved ${path}: revision ${checked.revision}, ${sizeText(checked.bytes)}`)
    } catch (error) {
      metrics.countFailure()
      throw error
    } finally {
      await client.close()
    }
    for (const path of await folder.prune(cluster, retention, timeMs)) report(`removed ${path}`)
  }

  /** Makes a backup every `everyMs`, counting from the newest one that is not in the future. */
  async repeat(everyMs: number): Promise<never> {
    const { folder, metrics, report } = this.#parts
    const nowMs = Date.now()
    // The next backup reports why the folder cannot be read.
    const backups = await folder.list(await this.#findSource()).catch(() => [])
    const newest = backups.find(({ timeMs }) => timeMs <= nowMs)?.timeMs ?? 0
    metrics.foundBackup(newest)
    for (let dueMs = newest + everyMs; ;) {
      await waitUntil(dueMs, everyMs)
      const startMs = Date.now()
      try {
        await this.run()
        dueMs = startMs + everyMs
      } catch (error) {
        report(`no backup was made: ${reasonOf(error)}`)
        dueMs = startMs + Math.min(everyMs, RETRY_MS)
      }
    }
  }

  /** Returns undefined if the cluster does not respond; the next backup reports why. */
  async #findSource(): Promise<SourceCluster | undefined> {
    const client = new EtcdClient(this.#parts.client)
    try {
      return await findSource(client)
    } catch {
      return undefined
    } finally {
      await client.close()
    }
  }
}

function saveChecked(client: EtcdClient, path: string): Promise<CheckedSnapshot> {
  return new Progress().during(async (progress) => {
    await downloadSnapshot(client, path, progress)
    return checkSnapshot(path, progress.reading('verifying'))
  })
}

/** Returns early if `timeMs` is more than `longestMs` away, which means the clock was set back. */
async function waitUntil(timeMs: number, longestMs: number): Promise<void> {
  for (;;) {
    const leftMs = timeMs - Date.now()
    if (leftMs <= 0 || leftMs > longestMs) return
    await delay(Math.min(leftMs, LONGEST_WAIT_MS))
  }
}
