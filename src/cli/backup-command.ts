/** `quorate backup FOLDER`: a checked snapshot in a folder, once or regularly. */

import { BackupFolder } from './backup/backup-folder.ts'
import { BackupJob } from './backup/backup-job.ts'
import { BackupMetrics } from './backup/backup-metrics.ts'
import {
  clientCommand,
  endWhenAsked,
  parseDuration,
  parseWholeNumber,
  runClientCommand,
} from './client-command.ts'
import { print } from './output.ts'

interface Flags {
  readonly every?: number
  readonly keepHourly: number
  readonly keepDaily: number
  readonly keepWeekly: number
  readonly listenMetricsUrl?: string
}

export function runBackup(words: readonly string[]): Promise<number> {
  const command = clientCommand(
    'backup',
    'Saves a snapshot of the running cluster in a folder, reads it back to see that it is whole, ' +
      'and removes older ones that are not to be kept. "quorate restore" takes each of them.',
  )
    .argument('<folder>')
    .option('--every <duration>', 'go on, and save one so often: 30m, 6h', parseDuration)
    .option('--keep-hourly <count>', 'the last one of so many hours', parseWholeNumber, 24)
    .option('--keep-daily <count>', 'the last one of so many days', parseWholeNumber, 7)
    .option('--keep-weekly <count>', 'the last one of so many weeks', parseWholeNumber, 4)
    .option('--listen-metrics-url <url>', 'serve /metrics there, with the time of the last backup')
  return runClientCommand(command, words, async (client, [path = '']) => {
    const { every, keepHourly, keepDaily, keepWeekly, listenMetricsUrl } = command.opts<Flags>()
    const metrics = new BackupMetrics()
    const job = new BackupJob({
      client,
      folder: new BackupFolder(path),
      retention: { hourly: keepHourly, daily: keepDaily, weekly: keepWeekly },
      metrics,
      tell: (text) => print([text]),
    })
    if (every === undefined) {
      await job.run()
      return 0
    }
    if (listenMetricsUrl !== undefined) {
      const { serveMetrics } = await import('./metrics-page.ts')
      await serveMetrics(listenMetricsUrl, metrics.registry)
    }
    endWhenAsked()
    return job.repeat(every)
  })
}
