/** What a member is told when it is made. */

import type { Clock, Logger, Random } from '../base/ports.ts'
import type { WatchLimits } from '../mvcc/watch-limits.ts'
import type { Transport } from '../peer/ports.ts'
import type { Method } from '../rpc/engine.ts'
import type { Passwords } from '../auth/passwords.ts'
import type { AuthSettings } from './auth-settings.ts'
import type { Config } from './config.ts'
import type { ServerUrl } from './server-url.ts'

/** What a message may weigh beyond the request in it, as etcd allows. */
export const GRPC_OVERHEAD_BYTES = 512 * 1024

/** The settings that the server reads, under the names that `Config` gives them. */
type ServerSettings = Pick<
  Config,
  | 'name'
  | 'metrics'
  | 'heartbeatIntervalMs'
  | 'electionTimeoutMs'
  | 'snapshotCount'
  | 'snapshotCatchUpEntries'
  | 'autoCompaction'
  | 'strictReconfigCheck'
  | 'maxLearners'
  | 'initialElectionTickAdvance'
  | 'quotaBackendBytes'
  | 'maxRequestBytes'
  | 'maxTxnOps'
  | 'watchProgressNotifyIntervalMs'
  | 'warningApplyMs'
  | 'warningRequestMs'
>

export interface ServerOptions extends ServerSettings {
  readonly advertiseClientUrls: readonly Pick<ServerUrl, 'href'>[]
  /** As a learner it asks for a vote; it stays one when absent. */
  readonly rejoinAfterLoss?: boolean
  /** What watching may cost; the defaults of `mvcc/watch-limits` when absent. */
  readonly watchLimits?: WatchLimits
  /** Instead of MANY_KEYS in `apply/many-keys`. */
  readonly manyKeys?: number
  /** Where the response of a watch that takes fragments is cut; a request's size when absent. */
  readonly watchFragmentBytes?: number
  /** Time between two checkpoints of what a long lease has left; 5 minutes when absent. */
  readonly leaseCheckpointIntervalMs?: number
  /** A store of fewer records is read without a saved index; the default of IndexSaver when absent. */
  readonly indexSavedFrom?: number
  /** The defaults of `config/auth-settings` when absent. */
  readonly auth?: AuthSettings
  /** Where passwords are hashed; threads of their own when absent. */
  readonly passwords?: Passwords
  /** Logins, refusals and changes of rights; none when absent. */
  readonly auditLogger?: Logger
  readonly clock: Clock
  /** What leases and history grow old by; `clock` when absent. */
  readonly ageClock?: Clock
  /** Lets a test freeze an embedded server. */
  readonly pause?: {
    /** Called before each tick, which is skipped when it returns false. */
    readonly allowsTick: () => boolean
    readonly method: (method: Method) => Method
  }
  /** Ticks that would find nothing to do may be left out: its clocks are those that timers go by. */
  readonly mayRest?: boolean
  readonly random: Random
  readonly logger: Logger
  /** Wall time at start, in milliseconds: ids of leases begin with it. */
  readonly startWallMs: number
  /** Milliseconds since 1970. */
  readonly wallMs: () => number
  /** To the other members. Its events go to `Server.peers`. */
  readonly transport: Transport
  /** Called when the cluster has removed this member for good: it is to be stopped. */
  readonly onRemoved: () => void
  /** Called while there is no leader yet, when all others turn out to be of another cluster. */
  readonly onForeign: () => void
}
