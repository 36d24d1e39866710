/** The messages between the main thread and a load worker. */

import type { HistogramData } from './histogram.ts'
import type { Workload } from './workload.ts'

export interface WorkerPlan {
  /** Connections are assigned to these round-robin, across all workers. */
  readonly endpoints: readonly {
    readonly host: string
    readonly port: number
    readonly certificate?: string
    readonly token?: string
  }[]
  /** Closed loop: this many clients, each with one call in flight, spread over `connections`. */
  readonly clients: number
  readonly connections: number
  readonly workload: Workload
  readonly share: { readonly index: number; readonly count: number }
  /**
   * Open loop instead: one call every `paceMs` on connection 0, whether or not earlier ones have
   * been answered, so that a stall is seen by every call it delays.
   */
  readonly paceMs?: number
}

/**
 * `start` follows connecting. `mark` resets all counters except errors. `finish` stops new calls,
 * reports, and closes.
 */
export type WorkerCommand = 'start' | 'mark' | 'finish'

export interface WorkerReport {
  readonly latency: HistogramData
  readonly completed: number
  /** DATA bytes of the responses. */
  readonly bytes: number
  /** Counts of responses with a status other than OK, by "code: message". */
  readonly errors: ReadonlyMap<string, number>
  /** From mark (or start) to finish. */
  readonly elapsedMs: number
}

export type WorkerMessage =
  | { readonly kind: 'connected' }
  | { readonly kind: 'failed'; readonly reason: string }
  /** Every call of a bounded workload has completed. */
  | { readonly kind: 'exhausted' }
  | { readonly kind: 'report'; readonly report: WorkerReport }
