/**
 * Makes backups, one or one after the other:
 *
 *   snapshot ─► *.part ─► read back ─► its name ─► older ones thinned out
 *
 * Whatever fails on the way, the backups that are there stay.
 */

import { rm } from 'node:fs/promises'
import { reasonOf } from '../../base/reason.ts'
import { checkSnapshot } from '../../server/etcd-files/snapshot-check.ts'
import { delay } from '../../server/turn.ts'
import { EtcdClient, type ClientOptions } from '../../client/etcd-client.ts'
import { sizeText } from '../output.ts'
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
  /** Takes a sentence for the operator. */
  readonly tell: (text: string) => void
}

/** After a failure, unless the next backup is due sooner. */
const RETRY_MS = 60_000
/** A timer takes 24 days at most, and does not know how long a machine has slept. */
const LONGEST_WAIT_MS = 60_000

export class BackupJob {
  readonly #parts: BackupJobParts

  constructor(parts: BackupJobParts) {
    this.#parts = parts
  }

  /** Rejects when there is no new backup in the end. */
  async run(): Promise<void> {
    const { folder, retention, metrics, tell } = this.#parts
    const timeMs = Date.now()
    const client = new EtcdClient(this.#parts.client)
    let part: string | undefined
    let cluster: SourceCluster
    try {
      cluster = await findSource(client)
      part = await folder.begin(cluster, timeMs)
      await downloadSnapshot(client, part)
      const checked = await checkSnapshot(part)
      const path = await folder.finish(part)
      metrics.countSuccess({ ...checked, timeMs })
      tell(`saved ${path}: revision ${checked.revision}, ${sizeText(checked.bytes)}`)
    } catch (error) {
      metrics.countFailure()
      if (part !== undefined) await rm(part, { force: true })
      throw error
    } finally {
      await client.close()
    }
    for (const path of await folder.thinOut(cluster, retention, timeMs)) tell(`removed ${path}`)
  }

  /** One backup each `everyMs`, counted from the newest that is there, unless that is from the future. */
  async repeat(everyMs: number): Promise<never> {
    const { folder, metrics, tell } = this.#parts
    const nowMs = Date.now()
    const backups = await folder.list(await this.#findSource())
    const newest = backups.find(({ timeMs }) => timeMs <= nowMs)?.timeMs ?? 0
    metrics.foundBackup(newest)
    for (let dueMs = newest + everyMs; ;) {
      await waitUntil(dueMs, everyMs)
      const startMs = Date.now()
      try {
        await this.run()
        dueMs = startMs + everyMs
      } catch (error) {
        tell(`no backup was made: ${reasonOf(error)}`)
        dueMs = startMs + Math.min(everyMs, RETRY_MS)
      }
    }
  }

  /** Undefined when it does not answer: the next backup tells why. */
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

/** It is never further off than `longestMs`, unless the clock was put back. */
async function waitUntil(timeMs: number, longestMs: number): Promise<void> {
  for (;;) {
    const leftMs = timeMs - Date.now()
    if (leftMs <= 0 || leftMs > longestMs) return
    await delay(Math.min(leftMs, LONGEST_WAIT_MS))
  }
}
