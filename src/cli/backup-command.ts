/** `quorate backup FOLDER`: saves a verified snapshot in a folder, once or on a schedule. */

import type { Command } from 'commander'
import { BackupFolder } from './backup/backup-folder.ts'
import { BackupJob } from './backup/backup-job.ts'
import { BackupMetrics } from './backup/backup-metrics.ts'
import { openBackupStore, type StoreOptions } from './backup/backup-store.ts'
import {
  clientCommand,
  exitOnSignal,
  parseDuration,
  parseWholeNumber,
  runClientCommand,
} from './client-command.ts'
import { print } from './output.ts'
import { S3_ENDPOINT } from './tables/shared.ts'

interface Flags extends StoreOptions {
  readonly every?: number
  readonly keepHourly: number
  readonly keepDaily: number
  readonly keepWeekly: number
  readonly listenMetricsUrl?: string
}

export function backupCommand(): Command {
  return clientCommand(
    'backup',
    'Saves a snapshot of the running cluster in a folder, verifies it, ' +
      'and prunes older backups. Restore one with "quorate restore".',
  )
    .argument('<folder>', 'a folder, or s3://bucket/prefix')
    .option(S3_ENDPOINT.syntax, S3_ENDPOINT.help)
    .option(
      '--every <duration>',
      'keep running and save a backup at this interval: 30m, 6h',
      parseDuration,
    )
    .option('--keep-hourly <count>', 'number of hourly backups to keep', parseWholeNumber, 24)
    .option('--keep-daily <count>', 'number of daily backups to keep', parseWholeNumber, 7)
    .option('--keep-weekly <count>', 'number of weekly backups to keep', parseWholeNumber, 4)
    .option(
      '--listen-metrics-url <url>',
      'serve /metrics at this URL, including the last backup time',
    )
}

export function runBackup(words: readonly string[]): Promise<number> {
  const command = backupCommand()
  return runClientCommand(command, words, async (client, [path = '']) => {
    const { every, keepHourly, keepDaily, keepWeekly, listenMetricsUrl } = command.opts<Flags>()
    const metrics = new BackupMetrics()
    const job = new BackupJob({
      client,
      folder: new BackupFolder(await openBackupStore(path, command.opts<Flags>())),
      retention: { hourly: keepHourly, daily: keepDaily, weekly: keepWeekly },
      metrics,
      report: (text) => print([text]),
    })
    if (every === undefined) {
      await job.run()
      return 0
    }
    if (listenMetricsUrl !== undefined) {
      const { serveMetrics } = await import('./metrics-page.ts')
      await serveMetrics(listenMetricsUrl, metrics.registry)
    }
    exitOnSignal()
    return job.repeat(every)
  })
}
