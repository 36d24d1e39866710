/**
 * Applies Put, DeleteRange and Txn to the store.
 *
 * Everything is checked before the first write, so a request either happens completely or leaves no
 * trace. The result is a pure function of the store and the request.
 */

import { assert } from '../../base/assert.ts'
import { keyRange } from '../../base/key-range.ts'
import type { Key } from '../../base/key.ts'
import type { Lease, LeaseTable } from '../../lease/lease-table.ts'
import { decodeKeyValue, type EncodedKeyValue } from '../../mvcc/kv.ts'
import type { Commit, Store } from '../../mvcc/store.ts'
import type { WriteTransaction } from '../../mvcc/write-transaction.ts'
import type {
  Compare,
  DeleteRangeRequest,
  DeleteRangeResponseInput,
  LeaseRevokeResponseInput,
  PutRequest,
  PutResponseInput,
  RangeRequest,
  RangeResponseInput,
  RequestOp,
  ResponseOpInput,
  TxnRequest,
  TxnResponseInput,
} from '../../codec/generated/etcdserverpb.ts'
import type { KnownCompare } from '../../codec/generated/quoratepb.ts'
import type { ErrorName, DeferredValues, Outcome } from '../errors.ts'
import { executeRange, readRevision, unreadableRevision } from './range.ts'
import { holds } from './compare.ts'
import { byCompare } from './known-compares.ts'
import { DeferredRange } from './deferred-range.ts'
import { PreviousValues } from './previous-values.ts'

/** The state that key-value operations need. */
export interface KvState {
  readonly store: Store
  readonly leases: LeaseTable
  /**
   * Deletions of at least this many keys use a sweep, and such reads are deferred. The stored data
   * and the response are the same either way.
   */
  readonly sweptKeysMin: number
  /** Called with a transaction's changes as soon as they are in the store. */
  onCommit(commit: Commit): void
}

export function applyPut(kv: KvState, request: PutRequest): Outcome<PutResponseInput> {
  const error = missingForPut(kv, request)
  if (error !== undefined) return { ok: false, error }
  const transaction = kv.store.beginWrite()
  return ended(kv, transaction, put(kv, transaction, request))
}

export function applyDeleteRange(
  kv: KvState,
  request: DeleteRangeRequest,
): Outcome<DeleteRangeResponseInput> {
  return write(kv, (transaction, deferred) => deleteRange(kv, transaction, request, deferred))
}

/** `known` holds the compare results that the proposer precomputed. */
export function applyTxn(
  kv: KvState,
  request: TxnRequest,
  known: readonly KnownCompare[] = [],
): Outcome<TxnResponseInput> {
  const path = choosePath(
    kv.store,
    request,
    known.length === 0 ? undefined : byCompare(request, known),
  )
  const error = checkPath(kv, path)
  if (error !== undefined) return { ok: false, error }
  return write(kv, (transaction, deferred) => executePath(kv, transaction, path, deferred))
}

/** Revokes a lease and deletes its keys, in one revision and in byte order. */
export function applyRevoke(kv: KvState, lease: Lease): Outcome<LeaseRevokeResponseInput> {
  const { leases, sweptKeysMin } = kv
  const isSwept = lease.keys.size >= sweptKeysMin
  const outcome = write(kv, (transaction) => {
    const keys = leases.keysOf(lease)
    if (isSwept) transaction.sweepKeys(keys)
    else for (const key of keys) deleteKey(kv, transaction, key)
    return {}
  })
  if (isSwept) leases.revokeSwept(lease.id)
  else leases.revoke(lease.id)
  return outcome
}

function deleteKey({ leases }: KvState, transaction: WriteTransaction, key: Key): void {
  transaction.deleteRange({ type: 'point', key })
  leases.setLease(key, 0n)
}

function write<Response>(
  kv: KvState,
  execute: (transaction: WriteTransaction, deferred: DeferredValues[]) => Response,
): Outcome<Response> {
  const transaction = kv.store.beginWrite()
  const deferred: DeferredValues[] = []
  const outcome = ended(kv, transaction, execute(transaction, deferred))
  return deferred.length === 0 || !outcome.ok ? outcome : { ...outcome, deferred }
}

function ended<Response>(
  kv: KvState,
  transaction: WriteTransaction,
  response: Response,
): Outcome<Response> {
  const commit = transaction.end()
  kv.onCommit(commit)
  return { ok: true, revision: commit.revision, response }
}

/** The branch that a transaction takes, and the branches of its nested transactions, in order. */
interface Path {
  readonly succeeded: boolean
  readonly ops: readonly RequestOp[]
  readonly nested: readonly Path[]
}

/** Evaluates all compares, including nested ones, on the state before the transaction. */
function choosePath(
  store: Store,
  request: TxnRequest,
  known?: ReadonlyMap<Compare, KnownCompare>,
): Path {
  const succeeded = request.compare.every((compare) => holds(store, compare, known?.get(compare)))
  const ops = succeeded ? request.success : request.failure
  const nested: Path[] = []
  for (const { request: op } of ops) {
    if (op?.case === 'requestTxn') nested.push(choosePath(store, op.value, known))
  }
  return { succeeded, ops, nested }
}

function checkPath(kv: KvState, path: Path): ErrorName | undefined {
  let nested = 0
  for (const { request } of path.ops) {
    const error = checkPathOp(kv, request, () => path.nested[nested++])
    if (error !== undefined) return error
  }
  return undefined
}

function checkPathOp(
  kv: KvState,
  request: RequestOp['request'],
  nextNested: () => Path | undefined,
): ErrorName | undefined {
  switch (request?.case) {
    case 'requestRange':
      return unreadableRevision(kv.store, request.value.revision)
    case 'requestPut':
      return missingForPut(kv, request.value)
    case 'requestTxn': {
      const path = nextNested()
      assert(path !== undefined, 'a nested transaction has a path')
      return checkPath(kv, path)
    }
    case 'requestDeleteRange':
    case undefined:
      return undefined
  }
}

function executePath(
  kv: KvState,
  transaction: WriteTransaction,
  path: Path,
  deferred: DeferredValues[],
): TxnResponseInput {
  let nested = 0
  const responses = path.ops.map(({ request }): ResponseOpInput => {
    switch (request?.case) {
      case 'requestRange': {
        const value = range(kv, transaction, request.value, deferred)
        return { response: { case: 'responseRange', value } }
      }
      case 'requestPut': {
        const header = { revision: transaction.revision }
        const value = { header, ...put(kv, transaction, request.value) }
        return { response: { case: 'responsePut', value } }
      }
      case 'requestDeleteRange': {
        const value = deleteRange(kv, transaction, request.value, deferred)
        value.header = { revision: transaction.readRevision }
        return { response: { case: 'responseDeleteRange', value } }
      }
      case 'requestTxn': {
        const taken = path.nested[nested++]
        assert(taken !== undefined, 'a nested transaction has a path')
        const value = { header: {}, ...executePath(kv, transaction, taken, deferred) }
        return { response: { case: 'responseTxn', value } }
      }
      case undefined:
        return {}
    }
  })
  return { succeeded: path.succeeded, responses }
}

function range(
  { store, sweptKeysMin }: KvState,
  transaction: WriteTransaction,
  request: RangeRequest,
  deferred: DeferredValues[],
): RangeResponseInput {
  const revision = transaction.readRevision
  const header = { revision }
  const at = readRevision(request, revision)
  const isDeferred =
    request.rangeEnd.length > 0 &&
    !transaction.hasWritten &&
    !request.countOnly &&
    store.count(keyRange(request.key, request.rangeEnd), revision) >= sweptKeysMin
  if (!isDeferred) return { header, ...executeRange(store, request, at) }
  const response: RangeResponseInput = { header }
  deferred.push(new DeferredRange(response, store, request, at))
  return response
}

function put(
  { store, leases }: KvState,
  transaction: WriteTransaction,
  request: PutRequest,
): PutResponseInput {
  const { key } = request
  let { value, lease } = request
  let prevKv: EncodedKeyValue | undefined
  if (request.prevKv || request.ignoreValue || request.ignoreLease) {
    const previous = store.versionAt(key, transaction.readRevision)
    if (previous !== undefined) {
      const record = store.record(previous.modRevision)
      const kv = decodeKeyValue(record)
      if (request.ignoreValue) value = kv.value
      if (request.ignoreLease) lease = kv.lease
      if (request.prevKv) prevKv = record
    }
  }
  transaction.put(key, value, lease)
  leases.setLease(key, lease)
  return { prevKv }
}

function deleteRange(
  { store, leases, sweptKeysMin }: KvState,
  transaction: WriteTransaction,
  request: DeleteRangeRequest,
  deferred: DeferredValues[],
): DeleteRangeResponseInput {
  const range = keyRange(request.key, request.rangeEnd)
  if (range.type !== 'point' && transaction.canSweep(range)) {
    if (store.count(range, transaction.readRevision) >= sweptKeysMin) {
      leases.detachRange(range)
      const sweep = transaction.sweep(range)
      const response = { deleted: sweep?.count ?? 0, prevKvs: [] }
      if (request.prevKv && sweep) deferred.push(new PreviousValues(response, store, sweep))
      return response
    }
  }
  const deleted = transaction.deleteRange(range)
  for (const { key } of deleted) leases.setLease(key, 0n)
  const prevKvs = request.prevKv ? deleted.map((version) => store.record(version.modRevision)) : []
  return { deleted: deleted.length, prevKvs }
}

function missingForPut({ store, leases }: KvState, request: PutRequest): ErrorName | undefined {
  if (request.lease !== 0n && !leases.has(request.lease)) return 'lease-not-found'
  if (!request.ignoreValue && !request.ignoreLease) return undefined
  const previous = store.versionAt(request.key, store.currentRevision)
  return previous === undefined ? 'key-not-found' : undefined
}
