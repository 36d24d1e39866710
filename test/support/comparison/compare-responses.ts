/**
 * Compares two servers' responses to one request, field by field. It ignores only the member's
 * identity and the differences that `etcd-versions.ts` lists for the reference's release.
 */

import { isDeepStrictEqual } from 'node:util'
import type { CallResult, Message } from '../clients/grpc-client.ts'
import { STABLE_SORT_MAX } from './etcd-versions.ts'
import type { Peculiarities } from './etcd-versions.ts'

/** Returns undefined if the responses agree, or else a text with the request and both responses. */
export function differenceBetween(
  method: string,
  request: Message,
  reference: CallResult,
  ours: CallResult,
  peculiarities: Peculiarities,
): string | undefined {
  const expected = normalize(reference)
  const actual = normalize(ours)
  const bothRefused = !expected.ok && !actual.ok
  if (method === 'KV.Txn' && bothRefused && !peculiarities.checksTxnInOrder) return undefined
  const equal =
    method === 'Maintenance.HashKV'
      ? isDeepStrictEqual(
          relaxHash(expected, expected, peculiarities),
          relaxHash(actual, expected, peculiarities),
        )
      : sameAnswer({ method, request, peculiarities }, expected, actual)
  if (equal) return undefined
  return [
    `${method} ${show(request)}`,
    `  reference: ${show(expected)}`,
    `  ours:      ${show(actual)}`,
  ].join('\n')
}

/** Converts bytes to latin1 text, so that differences are readable. */
export function show(value: unknown): string {
  return JSON.stringify(value, function replace(this: Message, name: string, shown: unknown) {
    const raw: unknown = this[name]
    return Buffer.isBuffer(raw) ? raw.toString('latin1') : shown
  })
}

/** The member id and term in the top header differ between servers. */
function normalize(result: CallResult): CallResult {
  if (!result.ok) return result
  const header: unknown = result.response['header']
  if (typeof header !== 'object' || header === null) return result
  const identity = { cluster_id: '-', member_id: '-', raft_term: '-' }
  return { ok: true, response: { ...result.response, header: { ...header, ...identity } } }
}

function relaxHash(result: CallResult, reference: CallResult, rules: Peculiarities): CallResult {
  if (!result.ok || !reference.ok) return result
  const response: Message = { ...result.response }
  if (!rules.hasHashRevision) delete response['hash_revision']
  const wasCompacted = Number(reference.response['compact_revision']) > 0
  if (wasCompacted && !rules.hashComparableAfterCompaction) delete response['hash']
  return { ok: true, response }
}

interface Asked {
  readonly method: string
  readonly request: Message
  readonly peculiarities: Peculiarities
}

function sameAnswer(asked: Asked, expected: CallResult, actual: CallResult): boolean {
  if (isDeepStrictEqual(expected, actual)) return true
  if (!expected.ok || !actual.ok) return false
  if (asked.method === 'KV.Range') return sameRange(asked, expected.response, actual.response)
  if (asked.method === 'KV.Txn') return sameTxn(asked, expected.response, actual.response)
  return false
}

function sameTxn(asked: Asked, expected: Message, actual: Message): boolean {
  const { responses: expectedOps = [], ...expectedRest } = expected
  const { responses: actualOps = [], ...actualRest } = actual
  if (!isDeepStrictEqual(expectedRest, actualRest)) return false
  if (expectedOps.length !== actualOps.length) return false
  const { request } = asked
  const branch: Message[] = request[expected['succeeded'] === true ? 'success' : 'failure'] ?? []
  return expectedOps.every((left: Message, n: number) => {
    const right: Message = actualOps[n]
    if (isDeepStrictEqual(left, right)) return true
    const askedFor = (name: string): Asked => ({ ...asked, request: branch[n]?.[name] ?? {} })
    if ('response_range' in left && 'response_range' in right) {
      return sameRange(askedFor('request_range'), left['response_range'], right['response_range'])
    }
    if ('response_txn' in left && 'response_txn' in right) {
      return sameTxn(askedFor('request_txn'), left['response_txn'], right['response_txn'])
    }
    return false
  })
}

const SORT_FIELD: Readonly<Record<string, string>> = {
  VERSION: 'version',
  CREATE: 'create_revision',
  MOD: 'mod_revision',
  VALUE: 'value',
}

function sameRange(asked: Asked, expected: Message, actual: Message): boolean {
  const { request, peculiarities } = asked
  if (request['keys_only'] !== true || peculiarities.keysOnlyHasLease) {
    return sameInAnyOrder(request, expected, actual)
  }
  const [left, right] = [withoutLeases(expected), withoutLeases(actual)]
  return isDeepStrictEqual(left, right) || sameInAnyOrder(request, left, right)
}

function withoutLeases({ kvs = [], ...rest }: Message): Message {
  return { ...rest, kvs: kvs.map((kv: Message) => ({ ...kv, lease: undefined })) }
}

/**
 * Two different ranges are equivalent if they differ only in the order of keys with equal sort
 * values. The sort values must agree at each position, and each run of equal values must hold the
 * same keys, except for a last run that the limit may have cut.
 */
function sameInAnyOrder(request: Message, expected: Message, actual: Message): boolean {
  const field = SORT_FIELD[String(request['sort_target'])]
  if (field === undefined || Number(expected['count']) <= STABLE_SORT_MAX) return false
  const { kvs: left = [], ...expectedRest } = expected
  const { kvs: right = [], ...actualRest } = actual
  if (!isDeepStrictEqual(expectedRest, actualRest) || left.length !== right.length) return false
  if (request['keys_only'] === true && field === 'value') return false // the values are not shown
  const sortValue = (kv: Message): string => show(kv[field])
  if (!isDeepStrictEqual(left.map(sortValue), right.map(sortValue))) return false
  const cutValue = expected['more'] === true ? sortValue(left.at(-1)) : undefined
  const comparable = (kvs: Message[]): string[] =>
    kvs
      .filter((kv) => sortValue(kv) !== cutValue)
      .map(show)
      .toSorted()
  return isDeepStrictEqual(comparable(left), comparable(right))
}

/** Whether a request, or one nested in it, has a sort option outside the enums. */
export function hasUnknownSortOption(request: Message): boolean {
  return Object.entries(request).some(([field, value]) => {
    if (field === 'sort_order' || field === 'sort_target') return typeof value === 'number'
    if (Array.isArray(value)) return value.some((item) => hasUnknownSortOption(item as Message))
    if (typeof value !== 'object' || value === null || Buffer.isBuffer(value)) return false
    return hasUnknownSortOption(value as Message)
  })
}
