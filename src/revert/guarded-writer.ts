/**
 * Writes batches of changes, each change only if its key is still as it was reviewed. The guards
 * also make a batch safe to send again after a lost response.
 */

import { inBatches } from '../base/batches.ts'
import type { Key } from '../base/key.ts'
import {
  Compare_CompareTarget as CompareTarget,
  encodeTxnRequest,
  type RequestOpInput,
  type TxnRequestInput,
  type TxnResponse,
} from '../codec/generated/etcdserverpb.ts'
import { decodeKeyValue } from '../codec/generated/mvccpb.ts'
import type { RangeReader } from '../client/reads/key-pages.ts'
import { isRefusal } from '../client/errors/refusals.ts'
import type { Retries } from '../client/retries/retries.ts'

export interface WritePort extends RangeReader {
  txn(request: TxnRequestInput): Promise<TxnResponse>
  /** Returns the retries for one transaction. */
  retries(): Pick<Retries, 'pauseAfter'>
}

export interface GuardedChange {
  readonly key: Key
  /** Undefined for a deletion. */
  readonly value: Uint8Array | undefined
  /** The key's mod revision when it was reviewed; 0 if it did not exist. */
  readonly modRevision: number
}

/** A change is too large if its value fits in a request, but not together with its guard. */
export type WriteOutcome = 'reverted' | 'conflict' | 'too-large' | 'bad-value'

export interface WriteListener {
  onOutcome(key: Key, outcome: WriteOutcome): void
  /** Receives each revision that is known to contain changes. */
  onRevision(revision: number): void
  /** Runs before a batch is sent again in several transactions. */
  onSplit(batch: readonly GuardedChange[]): Promise<void>
}

/** The default --max-txn-ops, less the one that a nested transaction needs for itself. */
export const BATCH_KEYS = 127
/** Stays below the default request limit of 1.5 MiB. */
const BATCH_BYTES = 1024 * 1024
/** The bytes of a change in a request, apart from its value and two copies of its key. */
const CHANGE_OVERHEAD = 40

export class GuardedWriter {
  readonly #port: WritePort
  readonly #listener: WriteListener
  /** etcd does not report its limits, so these shrink whenever it refuses a batch. */
  #maxKeys = BATCH_KEYS
  #maxBytes = BATCH_BYTES

  constructor(port: WritePort, listener: WriteListener) {
    this.#port = port
    this.#listener = listener
  }

  /** Splits changes into batches within the limits. Only the last one may have room left. */
  batchesOf(changes: readonly GuardedChange[]): GuardedChange[][] {
    return [...inBatches(changes, { maxItems: this.#maxKeys, maxBytes: this.#maxBytes }, sizeOf)]
  }

  /** Reports an outcome for every change, or rejects. `isInDoubt` means an attempt may have won. */
  async write(batch: readonly GuardedChange[], isInDoubt = false): Promise<void> {
    const retries = this.#port.retries()
    for (;;) {
      let response: TxnResponse
      try {
        response = await this.#port.txn(requestOf(batch))
      } catch (error) {
        if (this.#lowerLimits(error, batch)) return this.#writeInParts(batch, isInDoubt)
        if (isRefusal(error, 'bad-value')) return this.#writeGoodValues(batch, isInDoubt)
        await retries.pauseAfter(error)
        isInDoubt = true
        continue
      }
      return this.#report(batch, response, isInDoubt)
    }
  }

  /** Returns false unless the server refused the batch for its size. */
  #lowerLimits(error: unknown, batch: readonly GuardedChange[]): boolean {
    if (batch.length > 1 && isRefusal(error, 'too-many-ops')) {
      this.#maxKeys = Math.min(this.#maxKeys, batch.length >> 1)
      return true
    }
    if (!isRefusal(error, 'request-too-large', 'message-too-large')) return false
    const bytes = batch.reduce((sum, change) => sum + sizeOf(change), 0)
    this.#maxBytes = Math.min(this.#maxBytes, bytes / 2)
    return true
  }

  async #writeInParts(batch: readonly GuardedChange[], isInDoubt: boolean): Promise<void> {
    const [only] = batch
    if (only && batch.length === 1) return this.#listener.onOutcome(only.key, 'too-large')
    await this.#listener.onSplit(batch)
    for (const part of this.batchesOf(batch)) await this.write(part, isInDoubt)
  }

  /** Halves a batch until its bad values stand alone. Their schema is newer than the preview. */
  async #writeGoodValues(batch: readonly GuardedChange[], isInDoubt: boolean): Promise<void> {
    const [only] = batch
    if (only && batch.length === 1) return this.#listener.onOutcome(only.key, 'bad-value')
    await this.#listener.onSplit(batch)
    const half = batch.length >> 1
    await this.write(batch.slice(0, half), isInDoubt)
    await this.write(batch.slice(half), isInDoubt)
  }

  async #report(
    batch: readonly GuardedChange[],
    txn: TxnResponse,
    isInDoubt: boolean,
  ): Promise<void> {
    const failed = batch.filter((_, i) => {
      const { response } = txn.responses[i] ?? {}
      return !(response?.case === 'responseTxn' ? response.value : txn).succeeded
    })
    if (failed.length < batch.length) this.#listener.onRevision(txn.header?.revision ?? 0)
    for (const change of batch) {
      if (!failed.includes(change)) this.#listener.onOutcome(change.key, 'reverted')
    }
    for (const change of failed) {
      const isReverted = isInDoubt && (await this.#isStored(change))
      this.#listener.onOutcome(change.key, isReverted ? 'reverted' : 'conflict')
    }
  }

  /** A guard also fails if an earlier attempt took effect and only its response was lost. */
  async #isStored({ key, value }: GuardedChange): Promise<boolean> {
    const [record] = (await this.#port.range({ key })).kvs
    if (record === undefined || value === undefined) return record === value
    const stored = decodeKeyValue(record)
    return stored.lease === 0n && Buffer.compare(stored.value, value) === 0
  }
}

/** Whether a change is certainly too large. The server adds a header of a few bytes to it. */
export function exceeds(change: GuardedChange, maxRequestBytes: number): boolean {
  if (sizeOf(change) <= maxRequestBytes) return false
  return encodeTxnRequest(guardedTxn(change)).length > maxRequestBytes
}

/** Gives each change its own nested transaction, so that a conflict leaves the others alone. */
function requestOf(batch: readonly GuardedChange[]): TxnRequestInput {
  const guarded = batch.map(guardedTxn)
  // A flat transaction is smaller, and fits even --max-txn-ops=1.
  if (guarded[0] && guarded.length === 1) return guarded[0]
  return { success: guarded.map((value) => ({ request: { case: 'requestTxn', value } })) }
}

function guardedTxn({ key, value, modRevision }: GuardedChange): TxnRequestInput {
  const request: RequestOpInput['request'] =
    value === undefined
      ? { case: 'requestDeleteRange', value: { key } }
      : { case: 'requestPut', value: { key, value } }
  const targetUnion = { case: 'modRevision', value: modRevision } as const
  return { compare: [{ key, target: CompareTarget.MOD, targetUnion }], success: [{ request }] }
}

function sizeOf({ key, value }: GuardedChange): number {
  return 2 * key.length + (value?.length ?? 0) + CHANGE_OVERHEAD
}
