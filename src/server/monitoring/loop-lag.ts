/**
 * The event loop's lag since the last scrape, measured by how late the member's ticks are. prom-client
 * would wake the process every 10 ms for it. Its gauges include those 10 ms, so these do too.
 */

import { createHistogram } from 'node:perf_hooks'
import type { Registry } from 'prom-client'
import { registerGauge } from './plain-metric.ts'

const BASE_MS = 10
const FIGURES = ['min', 'max', 'mean', 'stddev', 'p50', 'p90', 'p99'] as const

type Figures = Record<(typeof FIGURES)[number], number>

export class LoopLag {
  readonly #micros = createHistogram({ figures: 2 })
  #lastMs = 0

  onTick(lateMs: number): void {
    this.#lastMs = lateMs
    this.#micros.record(Math.round((BASE_MS + Math.max(0, lateMs)) * 1000))
  }

  /** Replaces prom-client's gauges. */
  register(registry: Registry): void {
    let figures = this.#take()
    for (const figure of FIGURES) {
      const name = `nodejs_eventloop_lag_${figure}_seconds`
      registry.removeSingleMetric(name)
      registerGauge(registry, name, `The ${figure} of the recorded event loop delays.`, () => {
        if (figure === FIGURES[0]) figures = this.#take()
        return figures[figure] / 1e6
      })
    }
  }

  #take(): Figures {
    const micros = this.#micros
    if (micros.count === 0) this.onTick(this.#lastMs)
    const { min, max, mean, stddev } = micros
    const [p50, p90, p99] = [micros.percentile(50), micros.percentile(90), micros.percentile(99)]
    micros.reset()
    return { min, max, mean, stddev, p50, p90, p99 }
  }
}
