/**
 * Process metrics: event loop, GC, memory and files. Collecting them accounts for half of an idle
 * server's CPU time, because the event loop is sampled every 10 ms, so it starts with the first
 * scrape.
 */

import { collectDefaultMetrics, Counter, Gauge, type Registry } from 'prom-client'
import { packageVersion } from '../../config/version.ts'
import { delay } from '../turn.ts'
import { registerOpenFiles } from './open-files.ts'

/** Long enough for a few event-loop samples. */
const FIRST_FIGURES_MS = 50

export class ProcessMetrics {
  readonly #registry: Registry
  #observed: Promise<void> | undefined

  constructor(registry: Registry) {
    this.#registry = registry
    const help = "Quorate's own release. 1 for the running version."
    const labelNames = ['version']
    const release = new Gauge({
      name: 'quorate_build_info',
      help,
      labelNames,
      registers: [registry],
    })
    release.set({ version: packageVersion() }, 1)
  }

  /** Starts collecting, once. Resolves when the first values are available. */
  observe(): Promise<void> {
    this.#observed ??= this.#begin()
    return this.#observed
  }

  #begin(): Promise<void> {
    const { user, system } = process.cpuUsage()
    collectDefaultMetrics({ register: this.#registry })
    registerOpenFiles(this.#registry)
    // These counters start now, but should cover the whole life of the process.
    this.#add('process_cpu_user_seconds_total', user)
    this.#add('process_cpu_system_seconds_total', system)
    this.#add('process_cpu_seconds_total', user + system)
    return delay(FIRST_FIGURES_MS)
  }

  #add(name: string, microseconds: number): void {
    const metric = this.#registry.getSingleMetric(name)
    if (metric instanceof Counter) metric.inc(microseconds / 1e6)
  }
}
