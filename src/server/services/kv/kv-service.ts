/** etcdserverpb.KV: keys, ranges, transactions and compaction. */

import { awaitable, type Pending, type Soon } from '../../../base/pending.ts'
import type { Clock } from '../../../base/ports.ts'
import type { Store } from '../../../mvcc/store.ts'
import type { ResponseStream } from '../../../rpc/engine.ts'
import type { MessageParts } from '../../../rpc/message-parts.ts'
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
import { etcdError, type LateValues } from '../../errors.ts'
import type { OperationCounts } from '../../monitoring/metric-sources.ts'
import { PendingRead } from '../../consensus/pending-read.ts'
import {
  ProposedResponse,
  type Completion,
  type Headed,
} from '../../consensus/proposed-response.ts'
import { type ProposedRequest, type Proposer } from '../../consensus/proposer.ts'
import { RangeExecution, type IsOver } from '../../apply/range.ts'
import { RangeEncoder, type EncodableRange } from './range-encoding.ts'
import type { Encodable } from './record-parts.ts'
import { encodeLate } from './late-answer.ts'
import { hasLargeCompare, knowCompares } from './large-compares.ts'
import { checkStreamable, streamRange } from './range-stream.ts'
import type { ReadIndex } from '../../consensus/read-index.ts'
import {
  checkDeleteRangeRequest,
  checkPutRequest,
  checkRangeRequest,
  checkTxnRequest,
} from './request-check.ts'
import type { ResponseHeaders } from '../../consensus/response-header.ts'
import { type GiveWay, type SlicedReads } from '../../consensus/sliced-reads.ts'
import type { KeyAccess } from '../auth/key-access.ts'
import type { SpaceGuard } from '../space-guard.ts'
import {
  isReadOnly,
  isSerializable,
  prepareReadTxn,
  readTxnResponse,
  type Steppable,
} from './read-txn.ts'
import type { Caller, ClientCall } from '../../caller.ts'
import { returningRecords } from '../../../rpc/engine.ts'
import { txnReturnsRecords, wantsPrevKv } from './record-writes.ts'
import { read, type Rpc as RpcMethod, serverStream, type ServiceMethod, unary } from '../rpc.ts'

/** Keys read between two turns of the event loop: 0.2 ms of work from memory, 0.7 from LevelDB. */
const SLICE_KEYS = 200
/**
 * A slice that has taken so long ends before. While large answers are read, V8 looks for garbage whenever
 * memory for a record is taken: 5 ms each time, for many records in a row.
 */
const SLICE_MS = 1

/** Told of each range that was read, and how long it has waited and worked. */
export type OnRange = (
  request: RangeRequest,
  found: { readonly count: number },
  waitedMs: number,
  workMs: number,
) => void

export interface KvServiceOptions {
  readonly maxTxnOps: number
  readonly maxRequestBytes: number
  /** Compares over so many keys and more are looked at before their transaction is proposed. */
  readonly manyKeys: number
}

export class KvService {
  readonly #store: Store
  readonly #alarms: Alarms
  readonly #proposer: Proposer
  readonly #readIndex: ReadIndex
  readonly #compactor: Compactor
  readonly #spaceGuard: SpaceGuard
  readonly #headers: ResponseHeaders
  readonly #operations: OperationCounts
  readonly #reads: SlicedReads
  readonly #access: KeyAccess
  readonly #clock: Clock
  readonly #onRange: OnRange
  readonly #options: KvServiceOptions

  constructor(
    parts: {
      readonly store: Store
      readonly alarms: Alarms
      readonly proposer: Proposer
      readonly readIndex: ReadIndex
      readonly compactor: Compactor
      readonly spaceGuard: SpaceGuard
      readonly headers: ResponseHeaders
      readonly operations: OperationCounts
      readonly reads: SlicedReads
      readonly access: KeyAccess
      readonly clock: Clock
      readonly onRange: OnRange
    },
    options: KvServiceOptions,
  ) {
    this.#store = parts.store
    this.#alarms = parts.alarms
    this.#proposer = parts.proposer
    this.#readIndex = parts.readIndex
    this.#compactor = parts.compactor
    this.#spaceGuard = parts.spaceGuard
    this.#headers = parts.headers
    this.#operations = parts.operations
    this.#reads = parts.reads
    this.#access = parts.access
    this.#clock = parts.clock
    this.#onRange = parts.onRange
    this.#options = options
  }

  methods(): ServiceMethod[] {
    const { range, rangeStream, put, deleteRange, txn, compact } = Rpc
    return [
      read(inParts(range), (request, call) => this.rangeSoon(request, call)),
      serverStream(rangeStream, (request, stream, call) => {
        void this.rangeStream(request, stream, call)
      }),
      returningRecords(
        wantsPrevKv,
        unary(put, (request, call) => this.put(request, call)),
      ),
      returningRecords(
        wantsPrevKv,
        unary(inParts(deleteRange), (request, call) => this.deleteRange(request, call)),
      ),
      returningRecords(
        txnReturnsRecords,
        read(inParts(txn), (request, call) => this.txn(request, call), isReadOnly),
      ),
      unary(compact, (request, call) => this.compact(request, call)),
    ]
  }

  async range(request: RangeRequest, caller: Caller): Promise<EncodableRange> {
    return awaitable(this.rangeSoon(request, caller))
  }

  /** Throws what it would fail with, where that is known at once. */
  rangeSoon(request: RangeRequest, caller: Caller): EncodableRange | Soon<EncodableRange> {
    const error = checkRangeRequest(request)
    if (error !== undefined) throw etcdError(error)
    if (request.serializable) return this.#readRange(request, caller, 0)
    const pending = new PendingRead((waitedMs) => this.#readRange(request, caller, waitedMs))
    this.#readIndex.join(pending)
    return pending
  }

  #readRange(
    request: RangeRequest,
    caller: Caller,
    waitedMs: number,
  ): EncodableRange | Promise<EncodableRange> {
    if (!this.#reads.isOpen) {
      return this.#reads.admission().then(() => this.#readRange(request, caller, waitedMs))
    }
    this.#checkNotCorrupt()
    this.#access.check({ case: 'range', value: request }, caller)
    const startMs = this.#clock.nowMs()
    const checked = this.#store.checkRevision(request.revision)
    if (!checked.ok) throw etcdError(checked.error)
    const header = this.#headers.at(this.#store.currentRevision)
    this.#operations.range++
    const execution = new RangeExecution(this.#store, request, checked.revision)
    // A range that ends within one slice, as most do, needs neither a pin nor another turn.
    if (execution.step(SLICE_KEYS)) {
      const result = execution.result()
      this.#onRange(request, result, waitedMs, this.#clock.nowMs() - startMs)
      return { header, ...result }
    }
    return this.#holding(checked.revision, caller, async (giveWay) => {
      const encoder = new RangeEncoder(header)
      do {
        encoder.add(execution.takeRecords())
        await giveWay()
      } while (!execution.step(SLICE_KEYS, this.#newSlice()))
      const result = execution.result()
      const response = encoder.finish(result)
      this.#onRange(request, result, waitedMs, this.#clock.nowMs() - startMs)
      return response
    })
  }

  /** Never rejects: how the stream ends tells the outcome. */
  async rangeStream(
    request: RangeRequest,
    stream: ResponseStream<RangeStreamResponseInput>,
    call: ClientCall,
  ): Promise<void> {
    try {
      const error = checkRangeRequest(request) ?? checkStreamable(request)
      if (error !== undefined) throw etcdError(error)
      await this.#awaitReadable(request.serializable)
      this.#access.check({ case: 'range', value: request }, call)
      const checked = this.#store.checkRevision(request.revision)
      if (!checked.ok) throw etcdError(checked.error)
      const header = this.#headers.at(this.#store.currentRevision)
      const maxBytes = this.#options.maxRequestBytes
      const target = { header, maxBytes, stream, context: call }
      this.#checkAdmitted()
      await this.#reads.run(call, (giveWay, stepOut) =>
        streamRange(this.#store, request, checked.revision, target, giveWay, stepOut),
      )
    } catch (error) {
      if (!(error instanceof StatusError)) throw error
      stream.fail(error)
    }
  }

  put(request: PutRequest, caller: Caller): Soon<PutResponseInput> {
    const error = checkPutRequest(request)
    if (error !== undefined) throw etcdError(error)
    if (!this.#spaceGuard.hasRoom(request)) return this.#spaceGuard.refuse()
    return this.#propose<PutResponseInput>({ case: 'put', value: request }, caller)
  }

  deleteRange(request: DeleteRangeRequest, caller: Caller): Soon<DeleteRangeResponseInput> {
    const error = checkDeleteRangeRequest(request)
    if (error !== undefined) throw etcdError(error)
    return this.#propose<DeleteRangeResponseInput>({ case: 'deleteRange', value: request }, caller)
  }

  txn(request: TxnRequest, caller: Caller): Soon<TxnResponseInput> {
    const error = checkTxnRequest(request, this.#options.maxTxnOps)
    if (error !== undefined) throw etcdError(error)
    if (isReadOnly(request)) return this.#readTxn(request, caller)
    if (!this.#spaceGuard.hasRoom(request)) return this.#spaceGuard.refuse()
    if (hasLargeCompare(this.#store, request, this.#options.manyKeys)) {
      return this.#compareFirst(request, caller)
    }
    return this.#propose<TxnResponseInput>({ case: 'txn', value: request }, caller)
  }

  async compact(request: CompactionRequest, caller: Caller): Promise<CompactionResponseInput> {
    const proposed = { case: 'compaction', value: request } as const
    const response = await this.#propose<CompactionResponseInput>(proposed, caller).promise()
    if (request.physical) await this.#compactor.finished()
    return response
  }

  /** Who may not read the keys is refused where the entry is applied. */
  async #compareFirst(request: TxnRequest, caller: Caller): Promise<TxnResponseInput> {
    const proposed = { case: 'txn', value: request } as const
    if (!this.#reads.isOpen) await this.#reads.admission()
    const isRefused = this.#access.problemWith(proposed, caller.identity) !== undefined
    const known = isRefused
      ? []
      : await this.#holding(this.#store.currentRevision, caller, (giveWay) =>
          knowCompares(this.#store, request, this.#options.manyKeys, (execution) =>
            runToEnd(execution, giveWay),
          ),
        )
    return this.#propose<TxnResponseInput>(proposed, caller, known).promise()
  }

  async #readTxn(request: TxnRequest, caller: Caller): Promise<TxnResponseInput> {
    await this.#awaitReadable(isSerializable(request))
    this.#access.check({ case: 'txn', value: request }, caller)
    const header = this.#headers.at(this.#store.currentRevision)
    return this.#holding(this.#store.compactedRevision, caller, async (giveWay) => {
      const run = (execution: Steppable): Promise<void> => runToEnd(execution, giveWay)
      const prepared = await prepareReadTxn(this.#store, request, run)
      if (!prepared.ok) throw etcdError(prepared.error)
      for (const execution of prepared.txn.executions) await run(execution)
      return { header, ...readTxnResponse(prepared.txn) }
    })
  }

  /** Runs a read that may take many turns, and keeps history from `revision` on meanwhile. */
  async #holding<Result>(
    revision: number,
    caller: Caller,
    read: (giveWay: GiveWay) => Promise<Result>,
  ): Promise<Result> {
    this.#checkAdmitted()
    const pin = this.#store.pin(revision)
    try {
      return await this.#reads.run(caller, read)
    } finally {
      pin.release()
    }
  }

  /** What was found in the turn in which the state is about to be replaced is of no use later. */
  #checkAdmitted(): void {
    if (!this.#reads.isOpen) throw etcdError('leader-changed')
  }

  async #awaitReadable(serializable: boolean): Promise<void> {
    if (!serializable) {
      const outcome = await this.#readIndex.wait()
      if (outcome !== 'ready') throw etcdError(outcome)
    }
    if (!this.#reads.isOpen) await this.#reads.admission()
    this.#checkNotCorrupt()
  }

  #checkNotCorrupt(): void {
    if (this.#alarms.isActive(AlarmType.CORRUPT)) throw etcdError('corrupt')
  }

  /** Tells when the slice that begins has taken its time. */
  #newSlice(): IsOver {
    const endMs = this.#clock.nowMs() + SLICE_MS
    return () => this.#clock.nowMs() >= endMs
  }

  /** Reads what a transaction or a deletion, which was made, has left to read. */
  async #complete<Response extends Headed>(
    response: Response,
    late: readonly LateValues[],
    caller: Caller,
  ): Promise<Response> {
    // They are gone once the state is replaced; that the keys are deleted must not be denied.
    if (!this.#reads.isOpen) throw etcdError('timeout')
    const { parts } = await this.#holding(this.#store.compactedRevision, caller, (giveWay) =>
      encodeLate(response, late, giveWay, () => this.#newSlice()),
    )
    return { ...response, parts }
  }

  #propose<Response extends Headed>(
    request: ProposedRequest,
    caller: Caller,
    known?: readonly KnownCompare[],
  ): Pending<Response> {
    const complete: Completion<Response> | undefined =
      request.case === 'put'
        ? undefined
        : (response, late) => this.#complete(response, late, caller)
    const response = new ProposedResponse<Response>(this.#headers, complete)
    this.#proposer.submit(request, caller, 'client', response, known)
    return response
  }
}

/** The method, for responses that may be there as bytes already. */
function inParts<Request, Response extends object>({
  path,
  codec,
}: RpcMethod<Request, Response>): RpcMethod<Request, Encodable<Response>> {
  const encode = (response: Encodable<Response>): Uint8Array =>
    response.parts?.whole() ?? codec.encode(response)
  const encodeInParts = ({ parts }: Encodable<Response>): MessageParts | undefined => parts
  return { path, codec: { ...codec, encode, encodeInParts } }
}

/** Steps to the end, giving way after each slice. The caller keeps the history it needs. */
async function runToEnd(execution: Steppable, giveWay: GiveWay): Promise<void> {
  while (!execution.step(SLICE_KEYS)) await giveWay()
}
