/** The options of an import and the types that its parts share. */

import type { ClientOptions } from '../client/etcd-client.ts'
import type { Cluster } from './cluster.ts'
import type { ImportMetrics } from './import-metrics.ts'
import type { Lag } from './lag.ts'
import type { ProgressOutput } from '../cli/progress.ts'
import type { Section } from './sections.ts'

export interface ImportOptions {
  readonly from: ClientOptions
  readonly to: ClientOptions
  readonly sections: readonly Section[]
  readonly maxTxnOps: number
  /** Allows changing and deleting keys that already exist in the target. */
  readonly overwrites: boolean
  /** Finishes the import as soon as both sides are equal and the source is idle. */
  readonly cutsOver: boolean
}

export interface ImportParts {
  readonly metrics: ImportMetrics
  readonly lag: Lag
  readonly progress: ProgressOutput
  readonly nowMs: () => number
  /** Prints a message for the operator. */
  readonly report: (text: string) => void
}

/** The parts of one session, which lasts until a connection fails. */
export interface SessionParts extends Omit<ImportOptions, 'from' | 'to'>, ImportParts {
  readonly source: Cluster
  readonly to: Cluster
  /** Called just before the import is marked as over. */
  readonly onEnding: (proof: Proof) => void
}

export interface CarriedUsers {
  readonly users: number
  readonly roles: number
  /** The target now requires authentication, like the source. */
  readonly isAuthEnabled: boolean
}

/** A summary of the state that both sides share after the cutover. */
export interface Proof extends CarriedUsers {
  /** The source's revision. */
  readonly revision: number
  readonly keys: number
  readonly leases: number
  /** One phrase for each thing that could not be copied. */
  readonly losses: readonly string[]
}
