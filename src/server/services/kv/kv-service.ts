/** etcdserverpb.KV: keys, ranges, transactions and compaction. */

import { awaitable, type Pending, type Soon } from '../../../base/pending.ts'
import type { Clock } from '../../../base/ports.ts'
import type { Store } from '../../../mvcc/store.ts'
import type { ResponseStream } from '../../../rpc/engine.ts'
import type { MessageParts } from '../../../rpc/message-parts.ts'
import type { LongResponse } from '../../../rpc/response-pool.ts'
import { StatusError } from '../../../rpc/status.ts'
import {
  AlarmType,
  type CompactionRequest,
  type CompactionResponseInput,
  type DeleteRangeRequest,
  type DeleteRangeResponseInput,
  KVService as Rpc,
  type PutRequest,
  type PutResponseInput,
  type RangeRequest,
  type RangeStreamResponseInput,
  type TxnRequest,
  type TxnResponseInput,
} from '../../../codec/etcdserverpb.ts'
import type { KnownCompare } from '../../../codec/quoratepb.ts'
import type { Alarms } from '../../apply/alarms.ts'
import type { Compactor } from '../../upkeep/compactor.ts'
import { etcdError, type DeferredValues } from '../../errors.ts'
import type { OperationCounts } from '../../monitoring/metric-sources.ts'
import { PendingRead } from '../../consensus/pending-read.ts'
import {
  ProposedResponse,
  type Completion,
  type Headed,
} from '../../consensus/proposed-response.ts'
import { type ProposedRequest, type Proposer } from '../../consensus/proposer.ts'
import { RangeExecution, type IsOver, type RangeResult } from '../../apply/range.ts'
import { RangeEncoder, type EncodableRange } from './range-encoding.ts'
import type { Encodable } from './record-parts.ts'
import { encodeDeferred } from './deferred-response.ts'
import { hasLargeCompare, precomputeCompares } from './large-compares.ts'
import { checkStreamable, streamRange } from './range-stream.ts'
import type { ReadQueue } from '../../consensus/read-queue.ts'
import type { ReadIndex } from '../../consensus/read-index.ts'
import {
  checkDeleteRangeRequest,
  checkPutRequest,
  checkRangeRequest,
  checkTxnRequest,
} from './request-check.ts'
import type { ResponseHeaders } from '../../consensus/response-header.ts'
import { type Yield, type SlicedReads } from '../../consensus/sliced-reads.ts'
import type { KeyAccess } from '../auth/key-access.ts'
import type { CheckedWrite, SchemaGuard } from '../settings/schema-guard.ts'
import type { SpaceGuard } from '../space-guard.ts'
import {
  isReadOnly,
  isSerializable,
  prepareReadTxn,
  readsFewKeys,
  readTxnResponse,
  type Steppable,
} from './read-txn.ts'
import { checkNotCancelled, type Caller, type ClientCall } from '../../caller.ts'
import { copyingRequest, returningRecords } from '../../../rpc/engine.ts'
import { txnReturnsRecords, wantsPrevKv } from './record-writes.ts'
import { read, type Rpc as RpcMethod, serverStream, type ServiceMethod, unary } from '../rpc.ts'

/** Keys read per slice: 0.2 ms of work from memory, 0.7 ms from LevelDB. */
const SLICE_KEYS = 200
/**
 * A slice ends early after this long. While a large response is read, each allocation for a record
 * can trigger 5 ms of GC, for many records in a row.
 */
const SLICE_MS = 1

/** Called for each completed range, with the time spent waiting and working. */
export type OnRange = (
  request: RangeRequest,
  found: { readonly count: number },
  waitedMs: number,
  workMs: number,
) => void

export interface KvServiceOptions {
  readonly maxTxnOps: number
  readonly maxRequestBytes: number
  /** Compares over at least this many keys are precomputed before the proposal. */
  readonly manyKeys: number
}

export interface KvParts {
  readonly store: Store
  readonly alarms: Alarms
  readonly proposer: Proposer
  readonly readIndex: ReadIndex
  readonly compactor: Compactor
  readonly spaceGuard: SpaceGuard
  readonly schemaGuard: SchemaGuard
  readonly headers: ResponseHeaders
  readonly operations: OperationCounts
  readonly reads: SlicedReads
  readonly access: KeyAccess
  readonly clock: Clock
  readonly onRange: OnRange
}

export class KvService {
  readonly #parts: KvParts
  readonly #options: KvServiceOptions

  constructor(parts: KvParts, options: KvServiceOptions) {
    this.#parts = parts
    this.#options = options
  }

  methods(): ServiceMethod[] {
    const { range, rangeStream, put, deleteRange, txn, compact } = Rpc
    return [
      read(inParts(range), (request, call) => this.startRange(request, call)),
      serverStream(rangeStream, (request, stream, call) => {
        void this.rangeStream(request, stream, call)
      }),
      // The proposer copies a write into its log entry, and responses are made of stored records.
      returningRecords(
        wantsPrevKv,
        copyingRequest(unary(put, (request, call) => this.put(request, call))),
      ),
      returningRecords(
        wantsPrevKv,
        unary(inParts(deleteRange), (request, call) => this.deleteRange(request, call)),
      ),
      returningRecords(
        txnReturnsRecords,
        copyingRequest(read(inParts(txn), (request, call) => this.txn(request, call), isReadOnly)),
      ),
      unary(compact, (request, call) => this.compact(request, call)),
    ]
  }

  async range(request: RangeRequest, caller: Caller): Promise<EncodableRange> {
    return awaitable(this.startRange(request, caller))
  }

  /** Like `range`, but avoids a promise where it can, and may throw synchronously. */
  startRange(request: RangeRequest, caller: Caller): EncodableRange | Soon<EncodableRange> {
    const error = checkRangeRequest(request)
    if (error !== undefined) throw etcdError(error)
    const { readIndex } = this.#parts
    if (request.serializable || readIndex.isCurrent) return this.#readRange(request, caller, 0)
    const pending = new PendingRead((waitedMs) => this.#readRange(request, caller, waitedMs))
    readIndex.join(pending)
    return pending
  }

  #readRange(
    request: RangeRequest,
    caller: Caller,
    waitedMs: number,
  ): EncodableRange | Promise<EncodableRange> {
    const queue = this.#queueOf(request)
    if (queue.hasTime) return this.#beginRange(request, caller, waitedMs)
    return queue.wait(caller).then(() => this.#beginRange(request, caller, waitedMs))
  }

  #queueOf({ rangeEnd }: RangeRequest): ReadQueue {
    const { gets, lists } = this.#parts.reads
    return rangeEnd.length === 0 ? gets : lists
  }

  #beginRange(
    request: RangeRequest,
    caller: Caller,
    waitedMs: number,
  ): EncodableRange | Promise<EncodableRange> {
    const { reads, access, clock, store, headers, onRange } = this.#parts
    if (!reads.isOpen) {
      return reads.admission().then(() => this.#readRange(request, caller, waitedMs))
    }
    checkNotCancelled(caller)
    this.#checkNotCorrupt()
    access.check({ case: 'range', value: request }, caller)
    const startMs = clock.nowMs()
    const checked = store.checkRevision(request.revision)
    if (!checked.ok) throw etcdError(checked.error)
    const header = headers.at(store.currentRevision)
    const execution = new RangeExecution(store, request, checked.revision)
    // Most ranges finish within one slice, and need neither a pin nor another turn.
    const result = execution.step(SLICE_KEYS) ? execution.result() : undefined
    const workMs = clock.nowMs() - startMs
    this.#queueOf(request).charge(workMs)
    if (result !== undefined) {
      this.#parts.operations.range++
      onRange(request, result, waitedMs, workMs)
      return { header, ...result }
    }
    const response = caller.longResponse?.()
    if (response?.isRunning === false)
      return this.#restartRange(request, caller, waitedMs, response)
    this.#parts.operations.range++
    const onRead = (read: RangeResult): void =>
      onRange(request, read, waitedMs, clock.nowMs() - startMs)
    return this.#finishRange(execution, new RangeEncoder(header), caller, response, onRead)
  }

  /** Starts over when there is room, so that a waiting read holds neither records nor history. */
  async #restartRange(
    request: RangeRequest,
    caller: Caller,
    waitedMs: number,
    response: LongResponse,
  ): Promise<EncodableRange> {
    try {
      await response.grow(0)
      return await this.#readRange(request, caller, waitedMs)
    } finally {
      response.finish()
    }
  }

  async #finishRange(
    execution: RangeExecution,
    encoder: RangeEncoder,
    caller: Caller,
    response: LongResponse | undefined,
    onRead: (result: RangeResult) => void,
  ): Promise<EncodableRange> {
    try {
      return await this.#readPinned(execution.revision, caller, async (yieldTurn) => {
        do {
          encoder.add(execution.takeRecords())
          await response?.grow(execution.fetchedBytes)
          await yieldTurn()
        } while (!execution.step(SLICE_KEYS, this.#newSlice()))
        const result = execution.result()
        onRead(result)
        return encoder.finish(result)
      })
    } finally {
      response?.finish()
    }
  }

  /** Never rejects: errors end the stream instead. */
  async rangeStream(
    request: RangeRequest,
    stream: ResponseStream<RangeStreamResponseInput>,
    call: ClientCall,
  ): Promise<void> {
    const { access, store, headers, reads } = this.#parts
    try {
      const error = checkRangeRequest(request) ?? checkStreamable(request)
      if (error !== undefined) throw etcdError(error)
      await this.#awaitReadable(request.serializable)
      access.check({ case: 'range', value: request }, call)
      const checked = store.checkRevision(request.revision)
      if (!checked.ok) throw etcdError(checked.error)
      const header = headers.at(store.currentRevision)
      const maxBytes = this.#options.maxRequestBytes
      const target = { header, maxBytes, stream, context: call }
      this.#checkAdmitted()
      await reads.run(call, (yieldTurn, waitOutside) =>
        streamRange(store, request, checked.revision, target, yieldTurn, waitOutside),
      )
    } catch (error) {
      if (!(error instanceof StatusError)) throw error
      stream.fail(error)
    }
  }

  put(request: PutRequest, caller: Caller): Soon<PutResponseInput> {
    const { spaceGuard } = this.#parts
    const error = checkPutRequest(request)
    if (error !== undefined) throw etcdError(error)
    if (!spaceGuard.hasRoom(request)) return spaceGuard.refuse()
    return this.#write<PutResponseInput>({ case: 'put', value: request }, caller)
  }

  deleteRange(request: DeleteRangeRequest, caller: Caller): Soon<DeleteRangeResponseInput> {
    const error = checkDeleteRangeRequest(request)
    if (error !== undefined) throw etcdError(error)
    return this.#write<DeleteRangeResponseInput>({ case: 'deleteRange', value: request }, caller)
  }

  txn(request: TxnRequest, caller: Caller): Soon<TxnResponseInput> {
    const error = checkTxnRequest(request, this.#options.maxTxnOps)
    if (error !== undefined) throw etcdError(error)
    if (isReadOnly(request)) return this.#readTxn(request, caller)
    if (!this.#parts.spaceGuard.hasRoom(request)) return this.#parts.spaceGuard.refuse()
    if (hasLargeCompare(this.#parts.store, request, this.#options.manyKeys)) {
      return this.#compareFirst(request, caller)
    }
    return this.#write<TxnResponseInput>({ case: 'txn', value: request }, caller)
  }

  async compact(request: CompactionRequest, caller: Caller): Promise<CompactionResponseInput> {
    const proposed = { case: 'compaction', value: request } as const
    const response = await this.#propose<CompactionResponseInput>(proposed, caller).promise()
    if (request.physical) await this.#parts.compactor.finished()
    return response
  }

  /** Skips precomputing for callers without permission; the applier rejects them. */
  async #compareFirst(request: TxnRequest, caller: Caller): Promise<TxnResponseInput> {
    const { reads, access, store, schemaGuard } = this.#parts
    const proposed = { case: 'txn', value: request } as const
    if (schemaGuard.concerns(proposed)) await schemaGuard.admit(proposed, caller)
    if (!reads.isOpen) await reads.admission()
    const isRefused = access.problemWith(proposed, caller.identity) !== undefined
    const known = isRefused
      ? []
      : await this.#readPinned(store.currentRevision, caller, (yieldTurn) =>
          precomputeCompares(store, request, this.#options.manyKeys, (execution) =>
            runToEnd(execution, yieldTurn),
          ),
        )
    return this.#propose<TxnResponseInput>(proposed, caller, known).promise()
  }

  async #readTxn(request: TxnRequest, caller: Caller): Promise<TxnResponseInput> {
    await this.#awaitReadable(isSerializable(request))
    checkNotCancelled(caller)
    const response = readsFewKeys(request) ? undefined : caller.longResponse?.()
    try {
      await response?.grow(0)
      await this.#awaitReadable(true)
      return await this.#runReadTxn(request, caller, response)
    } finally {
      response?.finish()
    }
  }

  #runReadTxn(
    request: TxnRequest,
    caller: Caller,
    response: LongResponse | undefined,
  ): Promise<TxnResponseInput> {
    const { access, headers, store } = this.#parts
    access.check({ case: 'txn', value: request }, caller)
    const header = headers.at(store.currentRevision)
    return this.#readPinned(store.compactedRevision, caller, async (yieldTurn) => {
      const prepared = await prepareReadTxn(store, request, (one) => runToEnd(one, yieldTurn))
      if (!prepared.ok) throw etcdError(prepared.error)
      let bytes = 0
      let isOver: IsOver = () => true
      for (const execution of prepared.txn.executions) {
        // Short ranges share a slice.
        let isDone = !isOver() && execution.step(SLICE_KEYS)
        while (!isDone) {
          await response?.grow(bytes + execution.fetchedBytes)
          await yieldTurn()
          isOver = this.#newSlice()
          isDone = execution.step(SLICE_KEYS)
        }
        bytes += execution.fetchedBytes
      }
      return { header, ...readTxnResponse(prepared.txn) }
    })
  }

  /** Runs a read that may take many turns, with history pinned at `revision`. */
  async #readPinned<Result>(
    revision: number,
    caller: Caller,
    read: (yieldTurn: Yield) => Promise<Result>,
  ): Promise<Result> {
    const { store, reads } = this.#parts
    this.#checkAdmitted()
    const pin = store.pin(revision)
    try {
      return await reads.run(caller, read)
    } finally {
      pin.release()
    }
  }

  /** Fails if the state is about to be replaced, which would invalidate anything read so far. */
  #checkAdmitted(): void {
    if (!this.#parts.reads.isOpen) throw etcdError('leader-changed')
  }

  async #awaitReadable(serializable: boolean): Promise<void> {
    if (!serializable) {
      const outcome = await this.#parts.readIndex.wait()
      if (outcome !== 'ready') throw etcdError(outcome)
    }
    if (!this.#parts.reads.isOpen) await this.#parts.reads.admission()
    this.#checkNotCorrupt()
  }

  #checkNotCorrupt(): void {
    if (this.#parts.alarms.isActive(AlarmType.CORRUPT)) throw etcdError('corrupt')
  }

  /** Starts a slice, and returns a function that reports when its time is up. */
  #newSlice(): IsOver {
    const { clock } = this.#parts
    const endMs = clock.nowMs() + SLICE_MS
    return () => clock.nowMs() >= endMs
  }

  /** Reads the deferred parts of the response to an applied transaction or deletion. */
  async #complete<Response extends Headed>(
    response: Response,
    deferred: readonly DeferredValues[],
    caller: Caller,
  ): Promise<Response> {
    const { reads, store } = this.#parts
    // Replacing the state loses these values. The write did happen, so report an unknown outcome.
    if (!reads.isOpen) throw etcdError('timeout')
    const { parts } = await this.#readPinned(store.compactedRevision, caller, (yieldTurn) =>
      encodeDeferred(response, deferred, yieldTurn, () => this.#newSlice()),
    )
    return { ...response, parts }
  }

  #write<Response extends Headed>(write: CheckedWrite, caller: Caller): Soon<Response> {
    const { schemaGuard } = this.#parts
    if (!schemaGuard.concerns(write)) return this.#propose<Response>(write, caller)
    return schemaGuard
      .admit(write, caller)
      .then(() => this.#propose<Response>(write, caller).promise())
  }

  #propose<Response extends Headed>(
    request: ProposedRequest,
    caller: Caller,
    known?: readonly KnownCompare[],
  ): Pending<Response> {
    const complete: Completion<Response> | undefined =
      request.case === 'put'
        ? undefined
        : (response, deferred) => this.#complete(response, deferred, caller)
    const response = new ProposedResponse<Response>(this.#parts.headers, complete)
    this.#parts.proposer.submit(request, caller, 'client', response, known)
    return response
  }
}

/** Adapts a method's codec to responses that may already be encoded. */
function inParts<Request, Response extends object>({
  path,
  codec,
}: RpcMethod<Request, Response>): RpcMethod<Request, Encodable<Response>> {
  const encode = (response: Encodable<Response>): Uint8Array =>
    response.parts?.whole() ?? codec.encode(response)
  const encodeInParts = ({ parts }: Encodable<Response>): MessageParts | undefined => parts
  return { path, codec: { ...codec, encode, encodeInParts } }
}

/** Steps to the end, yielding after each slice. The caller pins the history that it needs. */
async function runToEnd(execution: Steppable, yieldTurn: Yield): Promise<void> {
  while (!execution.step(SLICE_KEYS)) await yieldTurn()
}
