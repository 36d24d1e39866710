/** Metrics that show whether a backup exists and how old it is. */

import { Counter, Gauge, Registry } from 'prom-client'

interface MadeBackup {
  readonly timeMs: number
  readonly revision: number
  readonly bytes: number
}

interface LogProgress {
  /** The backup has everything durably up to this time. */
  readonly safeUntilMs: number
  readonly revision: number
}

export class BackupMetrics {
  readonly registry = new Registry()
  readonly #registers = { registers: [this.registry] }
  readonly #lastSuccess = new Gauge({
    name: 'quorate_backup_last_success_timestamp_seconds',
    help: 'Unix time at which the newest successful backup started; 0 if there is none.',
    ...this.#registers,
  })
  readonly #sizeBytes = new Gauge({
    name: 'quorate_backup_size_bytes',
    help: 'The size of the newest backup that this process has made.',
    ...this.#registers,
  })
  readonly #revision = new Gauge({
    name: 'quorate_backup_revision',
    help: 'The revision of the newest backup that this process has made.',
    ...this.#registers,
  })
  readonly #failures = new Counter({
    name: 'quorate_backup_failures_total',
    help: 'The number of failed backups.',
    ...this.#registers,
  })
  readonly #holes = new Gauge({
    name: 'quorate_backup_holes',
    help: 'The number of periods that a continuous backup cannot restore.',
    ...this.#registers,
  })

  /** Adds the metrics that only a continuous backup has. */
  follow(progress: () => LogProgress): void {
    const gauge = (name: string, help: string, read: () => number): void => {
      const metric: Gauge = new Gauge({
        name,
        help,
        ...this.#registers,
        collect: () => metric.set(read()),
      })
    }
    gauge(
      'quorate_backup_lag_seconds',
      'The time since the continuous backup last had everything that the source had.',
      () => Math.max(0, Date.now() - progress().safeUntilMs) / 1000,
    )
    gauge(
      'quorate_backup_continuous_revision',
      'The last revision that the continuous backup has stored.',
      () => progress().revision,
    )
  }

  setHoles(count: number): void {
    this.#holes.set(count)
  }

  /** Records a backup made before this process started. */
  foundBackup(timeMs: number): void {
    this.#lastSuccess.set(timeMs / 1000)
  }

  countSuccess({ timeMs, revision, bytes }: MadeBackup): void {
    this.#lastSuccess.set(timeMs / 1000)
    this.#sizeBytes.set(bytes)
    this.#revision.set(revision)
  }

  countFailure(): void {
    this.#failures.inc()
  }
}
