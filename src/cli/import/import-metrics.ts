/** What tells an operator whether a mirror keeps up. */

import { Counter, Gauge, Registry } from 'prom-client'
import type { Lag } from './lag.ts'

export class ImportMetrics {
  readonly registry = new Registry()
  readonly #registers = { registers: [this.registry] }
  readonly #changes = new Counter({
    name: 'quorate_import_changes_total',
    help: 'Keys that were written to or deleted from the target.',
    ...this.#registers,
  })
  readonly #breaks = new Counter({
    name: 'quorate_import_breaks_total',
    help: 'How often a connection was lost, or one side did not answer.',
    ...this.#registers,
  })

  constructor(lag: Lag) {
    this.#gauge(
      'quorate_import_lag_seconds',
      'How long ago the target was known to have everything that the source had.',
      () => lag.seconds,
    )
    this.#gauge(
      'quorate_import_lag_revisions',
      'Revisions of the source that the target does not have.',
      () => lag.revisions,
    )
  }

  countChanges(count: number): void {
    this.#changes.inc(count)
  }

  countBreak(): void {
    this.#breaks.inc()
  }

  #gauge(name: string, help: string, value: () => number): void {
    const gauge: Gauge = new Gauge({
      name,
      help,
      ...this.#registers,
      collect() {
        this.set(value())
      },
    })
    void gauge
  }
}
