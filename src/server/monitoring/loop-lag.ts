/**
 * The event loop's lag since the last scrape, as prom-client defines it: the intervals of a timer
 * that is due every 10 ms. A real timer would add a tenth to the CPU time of a lightly loaded
 * member. So the end of each turn works out when it would have fired: on time while the loop was
 * idle, or else now.
 */

import { createHistogram, performance } from 'node:perf_hooks'
import type { Registry } from 'prom-client'
import { registerGauge } from './plain-metric.ts'

const INTERVAL_MS = 10
const FIGURES = ['min', 'max', 'mean', 'stddev', 'p50', 'p90', 'p99'] as const

type Figures = Record<(typeof FIGURES)[number], number>

export interface EventLoop {
  nowMs(): number
  /** The total time that the loop has waited for events. */
  idleMs(): number
  /** Calls the listener once, without waking the loop for it. */
  afterTurn(listener: () => void): void
}

const NODE_LOOP: EventLoop = {
  nowMs: () => performance.now(),
  idleMs: () => performance.nodeTiming.idleTime,
  afterTurn: (listener) => setImmediate(listener).unref(),
}

export class LoopLag {
  readonly #micros = createHistogram({ figures: 2 })
  readonly #loop: EventLoop
  #firedAtMs: number
  /** The time that the loop had been busy for, at the end of the last turn. */
  #busyMs: number
  /** The longest interval since the last tick. */
  #longestMs = 0

  constructor(loop = NODE_LOOP) {
    this.#loop = loop
    this.#firedAtMs = loop.nowMs()
    this.#busyMs = this.#firedAtMs - loop.idleMs()
    loop.afterTurn(this.#onTurnEnd)
  }

  /**
   * A process that is frozen while it waits for events looks idle. Only a late tick reveals that.
   */
  onTick(lateMs: number): void {
    this.#catchUp()
    if (lateMs > this.#longestMs + INTERVAL_MS) this.#micros.record(Math.round(lateMs * 1000))
    this.#longestMs = 0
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

  readonly #onTurnEnd = (): void => {
    this.#catchUp()
    this.#loop.afterTurn(this.#onTurnEnd)
  }

  #catchUp(): void {
    const nowMs = this.#loop.nowMs()
    const busyMs = nowMs - this.#loop.idleMs()
    const idleUntilMs = nowMs - (busyMs - this.#busyMs)
    while (this.#firedAtMs + INTERVAL_MS <= idleUntilMs) this.#fire(this.#firedAtMs + INTERVAL_MS)
    if (this.#firedAtMs + INTERVAL_MS <= nowMs) this.#fire(nowMs)
    this.#busyMs = busyMs
  }

  #fire(atMs: number): void {
    this.#micros.record(Math.round((atMs - this.#firedAtMs) * 1000))
    this.#longestMs = Math.max(this.#longestMs, atMs - this.#firedAtMs)
    this.#firedAtMs = atMs
  }

  #take(): Figures {
    const micros = this.#micros
    if (micros.count === 0) micros.record(INTERVAL_MS * 1000)
    const { min, max, mean, stddev } = micros
    const [p50, p90, p99] = [micros.percentile(50), micros.percentile(90), micros.percentile(99)]
    micros.reset()
    return { min, max, mean, stddev, p50, p90, p99 }
  }
}
