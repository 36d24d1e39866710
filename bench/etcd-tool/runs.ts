/** The runs of etcd's tool that make up one server's figure in a row. */

import { median } from '../report/table.ts'
import type { Server, Target } from '../servers/server-process.ts'
import type { Summary } from './summary.ts'

export interface Contender {
  readonly target: Target
  readonly server: Server
  /** Runs the tool against the server. */
  run(words: readonly string[]): Promise<Summary>
}

export class Runs {
  readonly #contender: Contender
  readonly #summaries: Summary[] = []
  #calls = 0
  #seconds = 0
  #startCpuSeconds: number | undefined
  #cpuSeconds = 0

  constructor(contender: Contender) {
    this.#contender = contender
  }

  async add(words: readonly string[], calls: number): Promise<void> {
    const { server } = this.#contender
    this.#startCpuSeconds ??= server.usage().cpuSeconds
    const summary = await this.#contender.run(words)
    this.#summaries.push(summary)
    this.#calls += calls
    this.#seconds += calls / summary.perSecond
    this.#cpuSeconds = server.usage().cpuSeconds - this.#startCpuSeconds
  }

  get perSecond(): number {
    return this.#calls / this.#seconds
  }

  /** The CPU time per call, with the work that the server did between its runs. */
  get cpuMicros(): number {
    return (this.#cpuSeconds * 1e6) / this.#calls
  }

  medianMicros(figure: 'meanSeconds' | 'p99Seconds'): number {
    return median(this.#summaries.map((summary) => summary[figure] * 1e6))
  }
}
