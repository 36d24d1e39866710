/** The two clusters, as the follower and a promotion see them. Calls reject with a CallFailure. */

import type { Key } from '../base/key.ts'
import type { FeedBatch, FeedPosition } from '../client/revision-feed.ts'
import type {
  AppendRequestInput,
  PromoteRequestInput,
  SetUsersRequestInput,
  StandbyStatus,
} from '../codec/standbypb.ts'
import type { HistoryHash } from '../mvcc/recent-hashes.ts'
import { errorText, type ErrorName } from '../server/errors.ts'

export interface StandbyPorts {
  readonly source: Source
  readonly standby: StandbyCluster
  /** Resolves early once `signal` aborts. */
  readonly sleep: (ms: number, signal?: AbortSignal) => Promise<void>
  readonly nowMs: () => number
  /** Prints a line for the operator. */
  readonly report: (text: string) => void
}

export interface SourcePosition {
  readonly clusterId: string
  readonly revision: number
  /** The member ids in its CORRUPT alarms. */
  readonly fences: readonly string[]
}

export interface AuthMark {
  readonly authRevision: number
  readonly enabled: boolean
}

/** All calls except `revision` and `compactedRevision` work behind a fence. */
export interface Source {
  /** Passes through the source's log, so the member that responds is up to date afterwards. */
  position(): Promise<SourcePosition>
  /** Whether the source is a standby too, or still holds the leases of its own source. */
  hasOwnSource(): Promise<boolean>
  /** Cheaper than `position`, and linearizable too. */
  revision(): Promise<number>
  /** Returns `known` unless the source has compacted beyond it. */
  compactedRevision(known: number): Promise<number>
  /** Outlasts outages, and ends when `signal` aborts. Throws a FeedBreak if the history breaks. */
  follow(from: FeedPosition, signal: AbortSignal): AsyncIterable<FeedBatch>
  leaseIds(): Promise<readonly bigint[]>
  /** Omits leases that have ended. */
  grantedTtls(ids: Iterable<bigint>): Promise<ReadonlyMap<bigint, number>>
  /** Undefined for etcd 3.4, which does not report it. */
  authMark(): Promise<AuthMark | undefined>
  /** Slow, because password hashes are only in a snapshot. */
  users(): Promise<AuthMark & SetUsersRequestInput>
  /** Hashes the history up to the current revision. */
  hash(): Promise<HistoryHash>
  /** Raises or disarms a CORRUPT alarm with this member id. */
  setFence(id: string, isRaised: boolean): Promise<void>
  /**
   * Returns the endpoints at which a member of this cluster runs, with or without a leader. A server
   * that does not reveal its cluster counts too, and is followed by the reason.
   */
  runningEndpoints(clusterId: string): Promise<readonly string[]>
}

/** The calls of `proto/standby.proto`, and some reads. */
export interface StandbyCluster {
  status(withLeases?: boolean): Promise<StandbyStatus>
  append(request: AppendRequestInput): Promise<StandbyStatus>
  setUsers(request: SetUsersRequestInput): Promise<StandbyStatus>
  compact(revision: number): Promise<StandbyStatus>
  prepare(): Promise<StandbyStatus>
  promote(request: PromoteRequestInput): Promise<StandbyStatus>
  releaseLeases(): Promise<StandbyStatus>
  /** Works on an ordinary cluster too. */
  clusterId(): Promise<string>
  /** 0 means the current revision. */
  hash(revision: number): Promise<HistoryHash>
  /** Returns the stored records of a revision; undefined if the one before it is compacted. */
  recordsAt(revision: number): Promise<readonly Uint8Array[] | undefined>
  /** Counts the keys in [key, rangeEnd). */
  count(key: Key, rangeEnd: Key): Promise<number>
  /** Returns the key's lease with all its keys in byte order, or undefined if it has none. */
  leaseOf(key: Key): Promise<{ readonly id: bigint; readonly keys: readonly Key[] } | undefined>
}

export class CallFailure extends Error {
  override readonly name = 'CallFailure'
  /** The same call may succeed later. */
  readonly isTemporary: boolean

  constructor(side: 'source' | 'standby', reason: string, isTemporary: boolean) {
    super(`the ${side}: ${reason}`)
    this.isTemporary = isTemporary
  }
}

export function isTemporary(error: unknown): boolean {
  return error instanceof CallFailure && error.isTemporary
}

/** Whether a server refused the call with one of these errors. */
export function isRefusal(error: unknown, ...names: readonly ErrorName[]): boolean {
  return error instanceof Error && names.some((name) => error.message.endsWith(errorText(name)))
}
