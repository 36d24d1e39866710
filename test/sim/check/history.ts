/**
 * A history is the outside view of a cluster during one run: client calls with their times and
 * outcomes, watch responses, and the members' final states. The simulator and the runs on real
 * processes record the same format, and the checkers in this folder read it.
 *
 * Times are in milliseconds on a clock that all recorders share: the simulator's virtual time, or
 * the monotonic clock of the machine that drives the clients. Keys and values are latin1 text, one
 * character per byte. Fields with default values (no range end, no lease, false, 0) are omitted.
 *
 * A history starts with an empty store at revision 1, and contains every call that may have changed
 * it.
 *
 * A recorder follows these rules:
 * - Take `calledAt` before you send anything, and `returnedAt` after you have read the response.
 * - Use the outcome 'failed' only for calls that certainly had no effect. Timeouts, broken
 *   connections and calls that are still open at the end are 'unknown'.
 * - Give every put a unique value, which identifies its writer.
 * - Record a resumed watch as a new one, with the start revision that it requested.
 * - If there is a quota, record the operator's alarm calls too.
 * - On real processes, open the watches that `write-log.ts` needs before the first write.
 */

export interface History {
  readonly operations: readonly Operation[]
  readonly watches: readonly Watch[]
  readonly observations: readonly Observation[]
  readonly finals: readonly FinalState[]
  readonly logs: readonly MemberLog[]
}

export const EMPTY_HISTORY: History = {
  operations: [],
  watches: [],
  observations: [],
  finals: [],
  logs: [],
}

/** One call of one client. Ids are unique in a history. */
export interface Operation {
  readonly id: number
  readonly client: string
  readonly member: string
  readonly calledAt: number
  /** When the response arrived or the client gave up. */
  readonly returnedAt: number
  readonly request: Request
  readonly outcome: Outcome
}

export type Outcome =
  /** `revision` comes from the response header. */
  | { readonly type: 'ok'; readonly revision: number; readonly result: Result }
  /** Certainly not applied. */
  | { readonly type: 'failed'; readonly error: Failure }
  /** It may take effect at any time after the call, or never. */
  | { readonly type: 'unknown'; readonly error?: string }

/** 'refused' only says that nothing was done. The others say something about the state. */
export type Failure =
  | 'compacted'
  | 'future-revision'
  | 'lease-not-found'
  | 'lease-exists'
  | 'key-not-found'
  | 'no-space'
  /** Election errors. */
  | 'no-leader'
  | 'not-leader'
  | 'refused'

export interface Interval {
  readonly key: string
  readonly rangeEnd?: string
}

export interface KeyValue {
  readonly key: string
  readonly value: string
  readonly createRevision: number
  readonly modRevision: number
  readonly version: number
  readonly lease?: bigint
}

export type Request =
  | TxnOperation
  /** With `physical`, the response waits until the compacted history is deleted. */
  | { readonly type: 'compact'; readonly revision: number; readonly physical?: boolean }
  /** TTLs are in seconds. Lease 0n lets the server choose the ID. */
  | { readonly type: 'lease-grant'; readonly lease: bigint; readonly ttl: number }
  | { readonly type: 'lease-revoke'; readonly lease: bigint }
  | { readonly type: 'lease-keep-alive'; readonly lease: bigint }
  | { readonly type: 'lease-time-to-live'; readonly lease: bigint }
  /** With a value, this is a campaign in an election, which completes like a lock. */
  | {
      readonly type: 'lock'
      readonly name: string
      readonly lease: bigint
      readonly value?: string
    }
  /** With `revision`, the key's create revision, this is a leader's resignation. */
  | { readonly type: 'unlock'; readonly key: string; readonly revision?: number }
  /** Sets a candidate's value, if its key still has this create revision. */
  | {
      readonly type: 'proclaim'
      readonly key: string
      readonly revision: number
      readonly value: string
      readonly lease: bigint
    }
  /** Asks for an election's leader. */
  | { readonly type: 'leader'; readonly name: string }
  /** Lists the members with a NOSPACE alarm, or disarms the alarm of one. */
  | { readonly type: 'alarm'; readonly disarms?: string }

export type TxnOperation = PutRequest | RangeRequest | DeleteRequest | TxnRequest

export interface PutRequest {
  readonly type: 'put'
  readonly key: string
  readonly value: string
  readonly lease?: bigint
  readonly prevKv?: boolean
  readonly ignoreValue?: boolean
  readonly ignoreLease?: boolean
}

export interface RangeRequest extends Interval {
  readonly type: 'range'
  readonly revision?: number
  readonly limit?: number
  readonly order?: 'ascend' | 'descend'
  readonly target?: 'version' | 'create' | 'mod' | 'value'
  readonly serializable?: boolean
  readonly keysOnly?: boolean
  readonly countOnly?: boolean
  readonly minModRevision?: number
  readonly maxModRevision?: number
  readonly minCreateRevision?: number
  readonly maxCreateRevision?: number
}

export interface DeleteRequest extends Interval {
  readonly type: 'delete'
  readonly prevKv?: boolean
}

export interface TxnRequest {
  readonly type: 'txn'
  readonly compares: readonly Compare[]
  readonly success: readonly TxnOperation[]
  readonly failure: readonly TxnOperation[]
}

export type Compare = Interval & {
  readonly result: 'equal' | 'greater' | 'less' | 'not-equal'
} & (
    | { readonly target: 'version' | 'create' | 'mod'; readonly operand: number }
    | { readonly target: 'value'; readonly operand: string }
    | { readonly target: 'lease'; readonly lease: bigint }
  )

export type Result =
  | TxnOperationResult
  | { readonly type: 'compact' }
  /** Includes the lease ID if the server chose it. */
  | { readonly type: 'lease-grant'; readonly ttl: number; readonly lease?: bigint }
  | { readonly type: 'lease-revoke' }
  /** A TTL of 0 means that the lease does not exist. */
  | { readonly type: 'lease-keep-alive'; readonly ttl: number }
  /** A TTL of -1 means that the lease does not exist. */
  | { readonly type: 'lease-time-to-live'; readonly ttl: number }
  /** The ownership key. A campaign also returns the key's create revision. */
  | { readonly type: 'lock'; readonly key: string; readonly createRevision?: number }
  | { readonly type: 'unlock' }
  | { readonly type: 'proclaim' }
  | { readonly type: 'leader'; readonly kv: KeyValue }
  /** The members with an alarm. After a disarm, those that had one until then. */
  | { readonly type: 'alarm'; readonly withoutSpace: readonly string[] }

export type TxnOperationResult =
  | { readonly type: 'put'; readonly prevKv?: KeyValue }
  | RangeResult
  | { readonly type: 'delete'; readonly deleted: number; readonly prevKvs?: readonly KeyValue[] }
  | TxnResult

export interface RangeResult {
  readonly type: 'range'
  readonly kvs: readonly KeyValue[]
  readonly count: number
  readonly more?: boolean
}

export interface TxnResult {
  readonly type: 'txn'
  readonly succeeded: boolean
  readonly responses: readonly TxnOperationResult[]
}

/** A change to one key. A delete's kv has only its key and modRevision. */
export interface KvEvent {
  readonly type: 'put' | 'delete'
  readonly kv: KeyValue
  readonly prevKv?: KeyValue
}

/** One watch id of one stream. */
export interface Watch {
  readonly id: number
  readonly client: string
  readonly member: string
  readonly calledAt: number
  readonly request: WatchRequest
  readonly responses: readonly WatchResponse[]
  /** Absent if the watch stayed open until the end of the run. */
  readonly end?: WatchEnd
}

export interface WatchEnd {
  readonly at: number
  readonly reason: 'cancelled' | 'broken'
}

export interface WatchRequest extends Interval {
  /** If absent, the watch starts at the next revision. */
  readonly startRevision?: number
  readonly prevKv?: boolean
  readonly noPut?: boolean
  readonly noDelete?: boolean
  readonly fragment?: boolean
}

export interface WatchResponse {
  readonly at: number
  /** The revision in the response header. */
  readonly revision: number
  readonly type: 'created' | 'events' | 'progress' | 'canceled'
  readonly events?: readonly KvEvent[]
  /** More fragments of this response follow. */
  readonly fragment?: boolean
  readonly compactRevision?: number
}

/** One Observe call, which streams an election's leaders. */
export interface Observation {
  readonly id: number
  readonly client: string
  readonly member: string
  readonly calledAt: number
  readonly name: string
  readonly told: readonly ObservedLeader[]
}

export interface ObservedLeader {
  readonly at: number
  /** The revision in the response header. */
  readonly revision: number
  readonly kv: KeyValue
}

/** The state that a member reports at the end of a run. */
export interface FinalState {
  readonly member: string
  readonly at: number
  readonly revision: number
  /** All keys, in byte order. */
  readonly kvs: readonly KeyValue[]
  readonly hashes?: readonly HashKv[]
  readonly leases?: readonly bigint[]
}

export interface HashKv {
  readonly revision: number
  readonly compactRevision: number
  readonly hash: number
}

/** Each revision's changes, in order, as a member stores them. May start late and end early. */
export interface MemberLog {
  readonly member: string
  readonly changes: readonly RevisionChanges[]
}

export interface RevisionChanges {
  readonly revision: number
  readonly events: readonly KvEvent[]
}

/** Returns whether all its ranges are serializable, so that the response may be stale. */
export function isSerializable(request: Request): boolean {
  if (request.type === 'range') return request.serializable === true
  if (request.type !== 'txn') return false
  const all = [...request.success, ...request.failure]
  return all.length > 0 && all.every((one) => one.type === 'range' && one.serializable === true)
}

export function within({ key: start, rangeEnd }: Interval, key: string): boolean {
  if (rangeEnd === undefined || rangeEnd === '') return key === start
  return key >= start && (rangeEnd === '\0' || key < rangeEnd)
}

/** Returns whether the interval covers all keys. */
export function isEverything({ key, rangeEnd }: Interval): boolean {
  return rangeEnd === '\0' && (key === '' || key === '\0')
}
