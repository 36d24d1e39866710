/**
 * Stateless validation of requests before they are proposed or read. The order of the checks
 * matters: if two apply, clients see the first one's error.
 */

import type { Key } from '../../../base/key.ts'
import {
  RangeRequest_SortOrder as SortOrder,
  RangeRequest_SortTarget as SortTarget,
  type DeleteRangeRequest,
  type PutRequest,
  type RangeRequest,
  type RequestOp,
  type TxnRequest,
} from '../../../codec/generated/etcdserverpb.ts'
import type { ErrorName } from '../../errors.ts'
import { DeletedKeys } from './deleted-keys.ts'

export function checkRangeRequest(request: RangeRequest): ErrorName | undefined {
  if (request.key.length === 0) return 'empty-key'
  const { sortOrder, sortTarget } = request
  if (sortOrder < SortOrder.NONE || sortOrder > SortOrder.DESCEND) return 'invalid-sort-option'
  if (sortTarget < SortTarget.KEY || sortTarget > SortTarget.VALUE) return 'invalid-sort-option'
  return undefined
}

export function checkPutRequest(request: PutRequest): ErrorName | undefined {
  if (request.key.length === 0) return 'empty-key'
  if (request.ignoreValue && request.value.length > 0) return 'value-provided'
  if (request.ignoreLease && request.lease !== 0n) return 'lease-provided'
  return undefined
}

export function checkDeleteRangeRequest(request: DeleteRangeRequest): ErrorName | undefined {
  return request.key.length === 0 ? 'empty-key' : undefined
}

/**
 * Checks a transaction tree. A level's longest list of compares, successes or failures may have
 * `maxOps` items. That length is subtracted from its children's allowance, which also bounds the
 * depth.
 */
export function checkTxnRequest(request: TxnRequest, maxOps: number): ErrorName | undefined {
  return (
    checkOps(request, maxOps) ?? checkOverlaps(request.success) ?? checkOverlaps(request.failure)
  )
}

function checkOps(request: TxnRequest, maxOps: number): ErrorName | undefined {
  const { compare, success, failure } = request
  const used = Math.max(compare.length, success.length, failure.length)
  if (used > maxOps) return 'too-many-ops'
  if (compare.some((one) => one.key.length === 0)) return 'empty-key'
  for (const op of [...success, ...failure]) {
    const error = checkOp(op, maxOps - used)
    if (error !== undefined) return error
  }
  return undefined
}

function checkOp(op: RequestOp, maxOps: number): ErrorName | undefined {
  const request = op.request
  switch (request?.case) {
    case 'requestRange':
      return checkRangeRequest(request.value)
    case 'requestPut':
      return checkPutRequest(request.value)
    case 'requestDeleteRange':
      return checkDeleteRangeRequest(request.value)
    case 'requestTxn':
      return checkOps(request.value, maxOps)
    case undefined:
      return 'key-not-found'
  }
}

interface Touched {
  readonly puts: Set<Key>
  readonly deletes: DeletedKeys
}

function checkOverlaps(ops: readonly RequestOp[]): ErrorName | undefined {
  return collectTouched(ops) === undefined ? 'duplicate-key' : undefined
}

/**
 * Returns the keys that a branch puts and deletes, or undefined if one would be put twice, or both
 * put and deleted. The branches of a nested transaction are exclusive, so they may share keys.
 */
function collectTouched(ops: readonly RequestOp[]): Touched | undefined {
  const puts = new Set<Key>()
  const deletes = new DeletedKeys()
  for (const { request } of ops) {
    if (request?.case === 'requestDeleteRange') deletes.add(request.value)
  }
  for (const { request } of ops) {
    if (request?.case !== 'requestTxn') continue
    const success = collectTouched(request.value.success)
    const failure = collectTouched(request.value.failure)
    if (success === undefined || failure === undefined) return undefined
    for (const branch of [success, failure]) {
      for (const key of branch.puts) {
        const inOtherBranch = branch === failure && success.puts.has(key)
        if ((puts.has(key) && !inOtherBranch) || deletes.has(key)) return undefined
      }
      for (const key of branch.puts) puts.add(key)
    }
    deletes.addAll(success.deletes)
    deletes.addAll(failure.deletes)
  }
  for (const { request } of ops) {
    if (request?.case !== 'requestPut') continue
    const { key } = request.value
    if (puts.has(key) || deletes.has(key)) return undefined
    puts.add(key)
  }
  return { puts, deletes }
}
