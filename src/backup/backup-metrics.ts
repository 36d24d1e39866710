/** Metrics that show whether a backup exists and how old it is. */

import { Counter, Gauge, Registry } from 'prom-client'
import type { BackupClock, BackupStatus } from './ports.ts'

/** Calls `status` at each scrape. Its first result decides whether the log's metrics exist. */
export function backupMetrics(
  status: () => BackupStatus,
  clock: Pick<BackupClock, 'wallMs'>,
): Registry {
  const registry = new Registry()
  const registers = [registry]
  const gauge = (name: string, help: string, read: (now: BackupStatus) => number | undefined) => {
    const metric: Gauge = new Gauge({
      name,
      help,
      registers,
      collect: () => metric.set(read(status()) ?? 0),
    })
  }
  gauge(
    'quorate_backup_last_success_timestamp_seconds',
    'Unix time at which the newest successful backup started; 0 if there is none.',
    ({ snapshot }) => snapshot && snapshot.timeMs / 1000,
  )
  gauge(
    'quorate_backup_interval_seconds',
    'The time between two snapshots.',
    ({ everyMs }) => everyMs / 1000,
  )
  gauge(
    'quorate_backup_size_bytes',
    'The size of the newest backup that this process has made.',
    ({ snapshot }) => snapshot?.bytes,
  )
  gauge(
    'quorate_backup_revision',
    'The revision of the newest backup that this process has made.',
    ({ snapshot }) => snapshot?.revision,
  )
  const failures: Counter = new Counter({
    name: 'quorate_backup_failures_total',
    help: 'The number of failed backups.',
    registers,
    collect() {
      failures.reset()
      failures.inc(status().failures)
    },
  })
  gauge(
    'quorate_backup_holes',
    'The number of periods that a continuous backup cannot restore.',
    ({ log }) => log?.holes,
  )
  if (status().log === undefined) return registry
  gauge(
    'quorate_backup_lag_seconds',
    'The time since the continuous backup last had everything that the source had.',
    ({ log }) => log && Math.max(0, clock.wallMs() - log.safeUntilMs) / 1000,
  )
  gauge(
    'quorate_backup_continuous_revision',
    'The last revision that the continuous backup has stored.',
    ({ log }) => log?.revision,
  )
  return registry
}
