/**
 * Converts a history's calls to the store steps that the linearizability checkers place. A lock is
 * a write and a deletion of a key, and every granted lease may expire. Calls that say nothing about
 * the store are dropped.
 */

import {
  isSerializable,
  type Failure,
  type History,
  type KeyValue,
  type Operation,
  type Request,
  type Result,
  type TxnOperation,
  type TxnOperationResult,
} from './history.ts'
import type { StoreRequest } from './kv-model.ts'

export interface Step {
  /** The ID of the operation that the step comes from. */
  readonly id: number
  readonly what: string
  readonly request: StoreRequest
  readonly calledAt: number
  /** Infinity while the outcome is unknown. */
  readonly returnedAt: number
  readonly outcome: StepOutcome
}

export type StepOutcome =
  /** `result` is absent if the response does not reveal it. */
  | { readonly type: 'ok'; readonly revision: number; readonly result?: Result }
  | { readonly type: 'failed'; readonly error: string }
  | { readonly type: 'unknown' }

export type OkStep = Step & { readonly outcome: Extract<StepOutcome, { type: 'ok' }> }

export interface Steps {
  /** Linearizable steps with a response. */
  readonly known: readonly OkStep[]
  readonly failed: readonly Step[]
  /** Steps that may have happened. */
  readonly unknown: readonly Step[]
  /** Serializable reads, answered from one member's state. */
  readonly serializable: readonly OkStep[]
}

export function stepsOf(history: History): Steps {
  const known: OkStep[] = []
  const failed: Step[] = []
  const unknown: Step[] = []
  const serializable: OkStep[] = []
  const shared = sharedLockKeys(history)
  for (const operation of history.operations) {
    for (const step of stepsOfOperation(operation, shared)) {
      if (isOk(step)) (isSerializable(step.request) ? serializable : known).push(step)
      else if (step.outcome.type === 'failed') failed.push(step)
      else if (canWrite(step.request)) unknown.push(step)
    }
  }
  return { known, failed, unknown, serializable }
}

export function isOk(step: Step): step is OkStep {
  return step.outcome.type === 'ok'
}

/** Returns the keys that more than one lock request has asked for. */
function sharedLockKeys({ operations }: History): Set<string> {
  const seen = new Set<string>()
  const shared = new Set<string>()
  for (const { request } of operations) {
    if (request.type !== 'lock') continue
    const key = lockKey(request.name, request.lease)
    if (seen.has(key)) shared.add(key)
    seen.add(key)
  }
  return shared
}

function stepsOfOperation(operation: Operation, shared: ReadonlySet<string>): Step[] {
  const { request } = operation
  switch (request.type) {
    case 'lock':
      return lockSteps(operation, request, shared)
    case 'unlock':
      return isRefused(operation) ? [] : [unlockStep(operation, request)]
    case 'lease-grant':
      return grantSteps(operation, request)
    case 'proclaim':
      return isRefused(operation) ? [] : [proclaimStep(operation, request)]
    case 'leader':
      return leaderSteps(operation, request.name)
    case 'lease-keep-alive':
    case 'lease-time-to-live':
    case 'alarm':
      return []
    default:
      return isRefused(operation) ? [] : [plainStep(operation, request)]
  }
}

function plainStep(operation: Operation, request: StoreRequest): Step {
  const { id, calledAt, outcome } = operation
  const what = describeOperation(operation)
  if (outcome.type === 'unknown') return unknownStep(operation, what, request)
  if (outcome.type === 'failed') {
    return { id, what, request, calledAt, returnedAt: operation.returnedAt, outcome }
  }
  const { revision, result } = outcome
  const known = result.type === 'lease-revoke' || result.type === 'unlock' ? {} : { result }
  const ok: StepOutcome = { type: 'ok', revision, ...known }
  return { id, what, request, calledAt, returnedAt: operation.returnedAt, outcome: ok }
}

function unknownStep({ id, calledAt }: Operation, what: string, request: StoreRequest): Step {
  return { id, what, request, calledAt, returnedAt: Infinity, outcome: { type: 'unknown' } }
}

/** These errors concern no key (space-checks.ts) or several keys (election-checks.ts). */
const WITHOUT_STEPS: ReadonlySet<string> = new Set([
  'refused',
  'no-space',
  'no-leader',
  'not-leader',
] satisfies Failure[])

function isRefused({ outcome }: Operation): boolean {
  return outcome.type === 'failed' && WITHOUT_STEPS.has(outcome.error)
}

function unlockStep(
  operation: Operation,
  { key, revision }: Extract<Request, { type: 'unlock' }>,
): Step {
  const deletion = { type: 'delete', key } as const
  if (revision === undefined) return plainStep(operation, deletion)
  const compares = [{ key, target: 'create', result: 'equal', operand: revision } as const]
  return plainStep(operation, { type: 'txn', compares, success: [deletion], failure: [] })
}

function proclaimStep(
  operation: Operation,
  { key, revision, value, lease }: Extract<Request, { type: 'proclaim' }>,
): Step {
  const request: StoreRequest = {
    type: 'txn',
    compares: [{ key, target: 'create', result: 'equal', operand: revision }],
    success: [{ type: 'put', key, value, lease }],
    failure: [],
  }
  const step = plainStep(operation, request)
  if (!isOk(step)) return step
  const result: Result = { type: 'txn', succeeded: true, responses: [{ type: 'put' }] }
  return { ...step, outcome: { ...step.outcome, result } }
}

/** A read whose response election-checks.ts checks. */
function leaderSteps(operation: Operation, name: string): Step[] {
  if (isRefused(operation)) return []
  const step = plainStep(operation, { type: 'range', ...contendersOf(name) })
  if (!isOk(step)) return [step]
  return [{ ...step, outcome: { type: 'ok', revision: step.outcome.revision } }]
}

/**
 * The server's steps for a lock request: put the key, and clean up. If other requests share the
 * key, it may exist already, and the server may write it again when it grants the lock.
 */
function lockSteps(
  operation: Operation,
  request: Extract<Request, { type: 'lock' }>,
  shared: ReadonlySet<string>,
): Step[] {
  if (isRefused(operation)) return []
  const { outcome } = operation
  const key =
    outcome.type === 'ok' && outcome.result.type === 'lock'
      ? outcome.result.key
      : lockKey(request.name, request.lease)
  const { lease, value = '' } = request
  const put = { type: 'put', key, value, lease } as const
  const enter: StoreRequest = {
    type: 'txn',
    compares: [{ key, target: 'create', result: 'equal', operand: 0 }],
    success: [put],
    failure: [],
  }
  const what = describeOperation(operation)
  const secure: StoreRequest = { ...enter, success: [], failure: [put] }
  return [
    unknownStep(operation, `the key of ${what}`, shared.has(key) ? put : enter),
    ...(shared.has(key) ? [unknownStep(operation, `the grant of ${what}`, secure)] : []),
    unknownStep(operation, `the clean-up of ${what}`, { type: 'delete', key }),
  ]
}

/** Returns the range of all keys of a lock or an election. */
export function contendersOf(name: string): { readonly key: string; readonly rangeEnd: string } {
  return { key: `${name}/`, rangeEnd: `${name}0` }
}

/** Returns a contender's key under the lock's name. */
export function lockKey(name: string, lease: bigint): string {
  return `${name}/${lease.toString(16)}`
}

function grantSteps(
  operation: Operation,
  request: Extract<Request, { type: 'lease-grant' }>,
): Step[] {
  const { outcome } = operation
  const chosen =
    outcome.type === 'ok' && outcome.result.type === 'lease-grant'
      ? outcome.result.lease
      : undefined
  const lease = chosen ?? request.lease
  if (lease === 0n || isRefused(operation)) return []
  const grant = plainStep(operation, { ...request, lease })
  if (outcome.type === 'failed') return [grant]
  const what = `the end of lease ${lease}`
  return [grant, unknownStep(operation, what, { type: 'lease-revoke', lease })]
}

function canWrite(request: StoreRequest): boolean {
  if (request.type === 'range') return false
  if (request.type !== 'txn') return true
  return [...request.success, ...request.failure].some((op) => canWrite(op))
}

/** Returns whether the response shows a write, or undefined if it cannot tell. */
export function wrote({ request, outcome }: OkStep): boolean | undefined {
  if (request.type === 'lease-revoke') return undefined
  if (outcome.result === undefined) return undefined
  return resultWrote(outcome.result)
}

function resultWrote(result: Result): boolean {
  if (result.type === 'put') return true
  if (result.type === 'delete') return result.deleted > 0
  return result.type === 'txn' && result.responses.some((one) => resultWrote(one))
}

/** Yields the requests of both branches, recursively, without the transactions themselves. */
export function* leavesOf(
  request: StoreRequest,
): Generator<Exclude<StoreRequest, { type: 'txn' }>> {
  if (request.type !== 'txn') {
    yield request
    return
  }
  for (const op of request.success) yield* leavesOf(op)
  for (const op of request.failure) yield* leavesOf(op)
}

export function describeOperation({ client, member, request }: Operation): string {
  return `${client}→${member} ${describeRequest(request)}`
}

function describeRequest(request: Request): string {
  switch (request.type) {
    case 'put': {
      const lease = request.lease === undefined ? '' : ` lease ${request.lease}`
      const value = request.ignoreValue ? '(its value)' : JSON.stringify(request.value)
      return `put ${request.key}=${value}${lease}`
    }
    case 'range': {
      const at = request.revision === undefined ? '' : ` at ${request.revision}`
      return `${request.serializable ? 'serializable ' : ''}range ${intervalText(request)}${at}`
    }
    case 'delete':
      return `delete ${intervalText(request)}`
    case 'txn': {
      const list = (ops: readonly TxnOperation[]): string => ops.map(describeRequest).join('; ')
      const compares = request.compares.map(
        (one) =>
          `${one.target} ${intervalText(one)} ${one.result} ${one.target === 'lease' ? one.lease : one.operand}`,
      )
      return `txn if [${compares.join(', ')}] then [${list(request.success)}] else [${list(request.failure)}]`
    }
    case 'compact':
      return `compact ${request.revision}`
    case 'lock':
      return `${request.value === undefined ? 'lock' : 'campaign'} ${request.name} lease ${request.lease}`
    case 'unlock':
      return `${request.revision === undefined ? 'unlock' : 'resign'} ${request.key}`
    case 'proclaim':
      return `proclaim ${JSON.stringify(request.value)} of ${request.key}`
    case 'leader':
      return `leader of ${request.name}`
    case 'alarm':
      return request.disarms === undefined ? 'alarms' : `disarm ${request.disarms}`
    default:
      return `${request.type} ${request.lease}`
  }
}

export function intervalText({ key, rangeEnd }: { key: string; rangeEnd?: string }): string {
  return rangeEnd === undefined || rangeEnd === ''
    ? JSON.stringify(key)
    : `[${JSON.stringify(key)}, ${JSON.stringify(rangeEnd)})`
}

/** Yields all kvs in a response, including those from `prev_kv`. */
export function* kvsOf(result: Result | TxnOperationResult): Generator<KeyValue> {
  switch (result.type) {
    case 'put':
      if (result.prevKv !== undefined) yield result.prevKv
      return
    case 'range':
      yield* result.kvs
      return
    case 'delete':
      yield* result.prevKvs ?? []
      return
    case 'txn':
      for (const one of result.responses) yield* kvsOf(one)
      return
    case 'leader':
      yield result.kv
      return
    default:
  }
}
