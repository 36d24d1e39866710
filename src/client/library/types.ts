/** The types of `quorate/client`. Users import this file, so it has no code. */

import type { ClusterAddress } from '../cluster-address.ts'

export interface AbortOptions {
  readonly signal?: AbortSignal | undefined
}

/** `signal` cancels only the attempt to connect. */
export interface ConnectOptions extends ClusterAddress, AbortOptions {
  /** Precedes every key and lock name in the cluster, and is removed from the keys that you read. */
  readonly namespace?: string | undefined
  /** Limits each request, including its retries. Defaults to 15,000. */
  readonly timeoutMs?: number | undefined
  /** Called for problems that the client outlasts by itself. Defaults to a process warning. */
  readonly onProblem?: ((reason: string) => void) | undefined
}

export interface StoredKey {
  readonly key: string
  /** The value as UTF-8 text. */
  readonly value: string
  readonly bytes: Uint8Array
  readonly createRevision: number
  readonly modRevision: number
  /** The number of puts since the key was created. */
  readonly version: number
  /** Absent if the key has no lease. You can pass it to `put`. */
  readonly lease?: Pick<HeldLease, 'id'>
}

export interface ReadOptions extends AbortOptions {
  /** Reads the past. Defaults to the current revision. */
  readonly revision?: number | undefined
  /** Lets one member answer alone, even without a leader. The result may be stale. */
  readonly serializable?: boolean | undefined
}

export interface ListOptions extends ReadOptions {
  /** Skips the keys before this one. */
  readonly from?: string | undefined
  /** Skips this key and all after it. */
  readonly to?: string | undefined
  readonly limit?: number | undefined
  /** Leaves all values empty. */
  readonly keysOnly?: boolean | undefined
  /** Defaults to `key`. The others need a `limit`, and are read in one page. */
  readonly sortBy?: 'key' | 'createRevision' | 'modRevision' | undefined
  readonly descending?: boolean | undefined
}

/** Keys that are fetched in pages while you iterate. */
export interface KeyListing extends AsyncIterable<StoredKey> {
  /** All pages are read at this revision. Pass it to `watch` as `after`. */
  readonly revision: number
  /** The number of keys in the range, whatever the `limit`. */
  readonly count: number
}

export interface WriteOptions extends AbortOptions {
  /** The server applies the write only while this lock is held. */
  readonly lock?: Pick<HeldLock, 'key' | 'token'> | undefined
}

export interface PutOptions extends WriteOptions {
  /** The key is deleted when this lease ends. */
  readonly lease?: Pick<HeldLease, 'id'> | undefined
}

export interface DeleteOptions extends WriteOptions {
  readonly prefix?: boolean | undefined
}

/** Compares one field of a key. An absent key has 0 for each number, and fails any test of its value. */
export type TxnCondition = {
  readonly key: string
  /** Defaults to `=`. The stored field is on the left. */
  readonly is?: '=' | '!=' | '<' | '>' | undefined
} & (
  | { readonly value: string | Uint8Array }
  | { readonly version: number }
  | { readonly createRevision: number }
  | { readonly modRevision: number }
)

export type TxnStep =
  | { readonly get: string }
  | {
      readonly put: string
      readonly value: string | Uint8Array
      readonly lease?: PutOptions['lease']
    }
  | { readonly delete: string; readonly prefix?: boolean | undefined }

export interface Transaction {
  readonly compare?: readonly TxnCondition[] | undefined
  /** Runs if all conditions hold. */
  readonly success?: readonly TxnStep[] | undefined
  readonly failure?: readonly TxnStep[] | undefined
}

export interface TransactionResult {
  readonly succeeded: boolean
  readonly revision: number
  /** One item for each `get` of the branch that ran. */
  readonly reads: readonly (StoredKey | undefined)[]
}

/** Reads see one revision and your own writes. Writes are sent together when the work returns. */
export interface TransactionScope {
  get(key: string): Promise<Pick<StoredKey, 'value' | 'bytes' | 'lease'> | undefined>
  put(key: string, value: string | Uint8Array, options?: Pick<PutOptions, 'lease'>): void
  delete(key: string): void
}

export type TransactionWork<Result> = (scope: TransactionScope) => Result | Promise<Result>

export interface ChangeOptions extends AbortOptions {
  readonly prefix?: boolean | undefined
  /** You have seen all changes up to this revision. Defaults to the current one when the loop starts. */
  readonly after?: number | undefined
  /** Adds `previous` to each change of a key that existed. */
  readonly previous?: boolean | undefined
}

export type WatchedChange = { readonly revision: number; readonly previous?: StoredKey } & (
  | ({ readonly type: 'put' } & StoredKey)
  | { readonly type: 'delete'; readonly key: string }
)

export type ResumableChange = WatchedChange & {
  /**
   * Save this, and pass it as `after` to resume. It reaches `revision` only with the revision's
   * last change, so a program that stops inside a transaction gets all of it again.
   */
  readonly position: number
}

export interface WatchedRevision {
  /** Save this, and pass it as `after` to resume. */
  readonly revision: number
  readonly changes: readonly WatchedChange[]
}

export interface LeaseOptions extends AbortOptions {
  /** Seconds that the lease outlives its last renewal. Defaults to 30. */
  readonly ttl?: number | undefined
}

export interface HeldLease {
  readonly id: bigint
  /** Aborts before the lease can have expired, and when a renewal finds it revoked. */
  readonly signal: AbortSignal
  /** Stops the renewals, and leaves the keys to expire. */
  abandon(): void
  /** Deletes the lease's keys now. */
  revoke(options?: AbortOptions): Promise<void>
  [Symbol.asyncDispose](): Promise<void>
}

export interface LockOptions extends LeaseOptions {
  /** How long to wait in the queue. 0 only tries. Defaults to no limit. */
  readonly waitMs?: number | undefined
  /** Identifies the holder to others. Defaults to the host name and the process id. */
  readonly value?: string | Uint8Array | undefined
}

export interface HeldLock {
  /** Aborts when the work must stop, and before the lease can have expired on the server. */
  readonly signal: AbortSignal
  /** A fencing token: each holder's is higher than that of all earlier holders. */
  readonly token: number
  /** The holder's key in the queue. */
  readonly key: string
}

export type LockedWork<Result> = (lock: HeldLock) => Result | Promise<Result>

export interface Client {
  get(key: string, options?: ReadOptions): Promise<StoredKey | undefined>
  list(prefix: string, options?: ListOptions): Promise<KeyListing>
  put(
    key: string,
    value: string | Uint8Array,
    options?: PutOptions,
  ): Promise<{ readonly revision: number }>
  delete(
    key: string,
    options?: DeleteOptions,
  ): Promise<{ readonly revision: number; readonly deleted: number }>
  txn(transaction: Transaction, options?: WriteOptions): Promise<TransactionResult>
  /**
   * Writes the result of `change`, and calls it again if the key has changed in the meantime. The
   * key keeps its lease. Throw in `change` to write nothing.
   */
  update(
    key: string,
    change: (current: StoredKey | undefined) => string | Uint8Array | Promise<string | Uint8Array>,
    options?: WriteOptions,
  ): Promise<StoredKey>
  /**
   * Commits the writes of `work`, and calls it again if a key that it has read has changed in the
   * meantime. Throw in `work` to write nothing.
   */
  transact<Result>(work: TransactionWork<Result>, options?: WriteOptions): Promise<Result>
  /** Yields each change once and in order, through any outage, or throws ERR_HISTORY_LOST. */
  watch(key: string, options?: ChangeOptions): AsyncGenerator<ResumableChange, void>
  /** Like `watch`, but yields the changes of each revision together. */
  watchRevisions(key: string, options?: ChangeOptions): AsyncGenerator<WatchedRevision, void>
  /** Grants a lease, and renews it until you end it or close the client. */
  lease(options?: LeaseOptions): Promise<HeldLease>
  /** Runs `work` once, under the lock. If the lock is lost, it rejects with ERR_LOCK_LOST. */
  withLock<Result>(name: string, work: LockedWork<Result>, options?: LockOptions): Promise<Result>
  /** Like `withLock`, but after a loss it campaigns again, and runs `work` again when it leads. */
  whileLeader<Result>(
    name: string,
    work: LockedWork<Result>,
    options?: LockOptions,
  ): Promise<Result>
  /** Returns the key of a lock's holder or an election's leader. */
  holder(name: string, options?: AbortOptions): Promise<StoredKey | undefined>
  /** Yields the result of `holder`, and again when it changes. It may skip a short term. */
  watchHolder(name: string, options?: AbortOptions): AsyncGenerator<StoredKey | undefined, void>
  /** Aborts work under locks, releases locks and leases, and disconnects. */
  close(): Promise<void>
  [Symbol.asyncDispose](): Promise<void>
}
