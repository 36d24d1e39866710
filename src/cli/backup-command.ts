/** `quorate backup FOLDER`: saves verified snapshots in a folder, and optionally every revision. */

import { setTimeout as elapse } from 'node:timers/promises'
import { Option, type Command } from 'commander'
import { withInterruption } from './actions/interruption.ts'
import { EtcdClient } from '../client/etcd-client.ts'
import { remoteSource } from '../backup/remote-source.ts'
import { SYSTEM_CLOCK } from '../backup/system-clock.ts'
import { Progress } from './progress.ts'
import { BackupJob } from '../backup/backup-job.ts'
import { backupMetrics } from '../backup/backup-metrics.ts'
import { openBackupStore, type BackupStore, type StoreOptions } from '../backup/backup-store.ts'
import { ContinuousBackup } from '../backup/continuous/continuous-backup.ts'
import {
  clientCommand,
  exitOnSignal,
  parseWholeNumber,
  runClientCommand,
  UsageError,
} from './client-command.ts'
import { print } from './output.ts'
import { S3_ENDPOINT } from './tables/shared.ts'
import { parsePeriod } from './value-parsers.ts'

interface Flags extends StoreOptions {
  readonly continuous?: boolean
  readonly list?: boolean
  readonly keepRevisions?: number
  readonly every?: number
  readonly keepHourly: number
  readonly keepDaily: number
  readonly keepWeekly: number
  readonly listenMetricsUrl?: string
}

const HOUR_MS = 3_600_000
/** A stop waits this long for the last revisions to be written. */
const STOP_MS = 10_000

export function backupCommand(): Command {
  return clientCommand(
    'backup',
    'Saves a snapshot of the running cluster in a folder, verifies it, ' +
      'and prunes older backups. Restore one with "quorate restore".',
  )
    .argument('<folder>', 'a folder, or s3://bucket/prefix')
    .option('--continuous', 'keep running and save every revision, to restore to any second')
    .addOption(
      new Option('--list', 'show the times that can be restored').conflicts([
        'continuous',
        'every',
      ]),
    )
    .option(
      '--every <duration>',
      'keep running and save a snapshot at this interval: 30m, 6h (with --continuous: 1h)',
      parsePeriod,
    )
    .option('--keep-hourly <count>', 'number of hourly backups to keep', parseWholeNumber, 24)
    .option('--keep-daily <count>', 'number of daily backups to keep', parseWholeNumber, 7)
    .option('--keep-weekly <count>', 'number of weekly backups to keep', parseWholeNumber, 4)
    .option(
      '--keep-revisions <duration>',
      'with --continuous, how far back every second can be restored: 6h, 7d (default: 24h)',
      parsePeriod,
    )
    .option(S3_ENDPOINT.syntax, S3_ENDPOINT.help)
    .option(
      '--listen-metrics-url <url>',
      'serve /metrics at this URL, including the last backup time',
    )
}

export function runBackup(words: readonly string[]): Promise<number> {
  const command = backupCommand()
  return runClientCommand(command, words, async (client, [path = '']) => {
    const flags = command.opts<Flags>()
    const { continuous = false, every, keepRevisions, listenMetricsUrl } = flags
    if (keepRevisions !== undefined && !continuous) {
      throw new UsageError('--keep-revisions needs --continuous')
    }
    const store = await openBackupStore(path, flags)
    if (flags.list === true) return list(store)
    const retention = {
      hourly: flags.keepHourly,
      daily: flags.keepDaily,
      weekly: flags.keepWeekly,
      revisionsMs: keepRevisions ?? 24 * HOUR_MS,
    }
    const connection = new EtcdClient(client)
    const progress = new Progress()
    const source = remoteSource(connection, progress)
    const report = (text: string): void => print([text])
    const parts = { source, store, clock: SYSTEM_CLOCK, retention, progress, report }
    const job = continuous
      ? new ContinuousBackup({ ...parts, everyMs: every ?? HOUR_MS })
      : new BackupJob(parts)
    if (listenMetricsUrl !== undefined && (continuous || every !== undefined)) {
      const { serveMetrics } = await import('./metrics-page.ts')
      await serveMetrics(
        listenMetricsUrl,
        backupMetrics(() => job.status, SYSTEM_CLOCK),
      )
    }
    if (job instanceof ContinuousBackup) return record(job, connection)
    if (every === undefined) {
      try {
        await job.run()
      } finally {
        await connection.close()
      }
      return 0
    }
    exitOnSignal()
    return job.repeat(every)
  })
}

async function list(store: BackupStore): Promise<number> {
  const { listLines } = await import('./actions/backup-list.ts')
  print(await listLines(store))
  return 0
}

async function record(backup: ContinuousBackup, client: EtcdClient): Promise<number> {
  const stop = new AbortController()
  return withInterruption(async (interrupted) => {
    const running = backup.run(stop.signal)
    await Promise.race([running, interrupted])
    stop.abort()
    await client.close()
    await Promise.race([running, elapse(STOP_MS, undefined, { ref: false })])
    return 0
  })
}
