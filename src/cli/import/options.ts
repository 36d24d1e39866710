/** What an import is told, and what its parts share. */

import type { ClientOptions } from '../../client/etcd-client.ts'
import type { Cluster } from './cluster.ts'
import type { ImportMetrics } from './import-metrics.ts'
import type { Lag } from './lag.ts'
import type { ProgressOutput } from './progress.ts'
import type { Section } from './sections.ts'

export interface ImportOptions {
  readonly from: ClientOptions
  readonly to: ClientOptions
  readonly sections: readonly Section[]
  readonly maxTxnOps: number
  /** Keys that the target has already may be changed and deleted. */
  readonly overwrites: boolean
  /** Ends the import as soon as both sides are equal and nothing is written to the source. */
  readonly cutsOver: boolean
}

export interface ImportParts {
  readonly metrics: ImportMetrics
  readonly lag: Lag
  readonly progress: ProgressOutput
  readonly nowMs: () => number
  /** Takes a sentence for the operator. */
  readonly tell: (text: string) => void
}

/** For as long as the connections hold. */
export interface SessionParts extends Omit<ImportOptions, 'from' | 'to'>, ImportParts {
  readonly source: Cluster
  readonly to: Cluster
  /** Told just before the mark says that the import is over. */
  readonly onEnding: (proof: Proof) => void
}

export interface CarriedUsers {
  readonly users: number
  readonly roles: number
  /** The target asks for logins now, as the source does. */
  readonly isAuthEnabled: boolean
}

/** What is equal on both sides in the end. */
export interface Proof extends CarriedUsers {
  /** The source's. */
  readonly revision: number
  readonly keys: number
  readonly leases: number
  /** What could not be carried over, each in a phrase. */
  readonly losses: readonly string[]
}
