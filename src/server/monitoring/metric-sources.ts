/** The values that a scrape reads, grouped by the component that owns them. */

import type { Applier } from '../apply/applier.ts'
import type { MemberId } from '../../raft/types.ts'
import type { StateStore } from '../../storage/ports.ts'
import type { WatchHub } from '../../mvcc/watch-hub.ts'

/** Operations on the store since the start of the process, by kind. */
export interface OperationCounts {
  range: number
  put: number
  delete: number
  txn: number
}

export interface MetricSources {
  readonly applier: Applier
  readonly raftNode: {
    readonly leader: MemberId
    readonly isLeader: boolean
    readonly isInstalling: boolean
    readonly committedIndex: number
    readonly lastIndex: number
    readonly lastTerm: number
    readonly leaderChanges: number
    readonly lateHeartbeats: number
  }
  readonly proposer: { readonly pendingCount: number; readonly failedCount: number }
  readonly readIndex: { readonly slowCount: number; readonly failedCount: number }
  readonly leaseLoop: {
    readonly grantedCount: number
    readonly renewedCount: number
    readonly revokedCount: number
    readonly expiredCount: number
  }
  readonly state: StateStore
  readonly reads: { readonly runningCount: number }
  readonly identity: { readonly memberId: MemberId }
  readonly peers: {
    activeSinceMs(id: MemberId): number | undefined
    hasDiverged(id: MemberId): boolean
  }
  readonly operations: OperationCounts
  /** Bytes of all records written since the start of the process. */
  readonly putBytes: () => number
  readonly watchHub: WatchHub
  readonly watch: { readonly sentEvents: number }
  /** Infinity when there is no quota. */
  readonly quotaBackendBytes: number
  readonly peerLocalAddress?: string | undefined
  readonly ownPeerUrls?: readonly string[] | undefined
}
