/**
 * The key queues behind locks and elections. Each contender has its own key under the queue's name,
 * attached to its lease. The oldest key has its turn. Every other contender watches only its
 * predecessor, so a release wakes one waiter and not all.
 *
 *     name/7f (revision 5: has its turn) ◄── name/1c (6) ◄── name/a3 (9)
 *
 * A contender leaves the queue if its wait fails or is cancelled. Its lease may live on for a long
 * time, and an abandoned key would block everyone after it.
 */

import type { Key } from '../../../base/key.ts'
import { promiseOf } from '../../../base/pending.ts'
import { decodeKeyValue, leaseOf } from '../../../mvcc/kv.ts'
import type { Store } from '../../../mvcc/store.ts'
import type { WatchHub } from '../../../mvcc/watch-hub.ts'
import {
  RangeRequest_SortOrder as SortOrder,
  RangeRequest_SortTarget as SortTarget,
  type Compare,
  type ResponseHeaderInput,
  type TxnResponseInput,
} from '../../../codec/etcdserverpb.ts'
import { STATUS, StatusError } from '../../../rpc/status.ts'
import { etcdError, type Outcome } from '../../errors.ts'
import { createdAfter, createdAt, deleteOp, putOp, rangeOp, rangeRequest } from './key-requests.ts'
import { KeyWatch } from './key-watch.ts'
import type { LeaseLoop } from '../../upkeep/lease-loop.ts'
import type { Proposer } from '../../consensus/proposer.ts'
import type { ResponseHeaders } from '../../consensus/response-header.ts'
import type { KvService } from '../kv/kv-service.ts'
import { type Caller, type ClientCall, SERVER } from '../../caller.ts'

export interface KeyQueueParts {
  readonly store: Store
  readonly hub: WatchHub
  readonly kv: Pick<KvService, 'range' | 'txn'>
  readonly leases: Pick<LeaseLoop, 'lookUp'>
  readonly proposer: Pick<Proposer, 'propose'>
  readonly headers: ResponseHeaders
}

/** A key and its create revision, which distinguishes it from a later key of the same name. */
export interface QueuePlace {
  readonly key: Key
  readonly createRevision: number
}

/** A contender's place in the queue, and how it was obtained. */
export interface QueueEntry extends QueuePlace {
  readonly name: Key
  /** False if the same lease already had this place. */
  readonly isNew: boolean
  /** The key's value before this call; undefined if it is new. */
  readonly value: Uint8Array | undefined
  readonly header: ResponseHeaderInput
}

export type Turn =
  /** `waited` is false if the entry was first in the queue from the start. */
  | { readonly ok: true; readonly waited: boolean; readonly header: ResponseHeaderInput }
  /** The key was deleted or its lease expired while it was waiting. */
  | { readonly ok: false; readonly error: 'place-lost' }

/** All keys of the queue: `[key, rangeEnd)`. */
export function queueRange(name: Key): { readonly key: Key; readonly rangeEnd: Key } {
  // '0' is the character after '/'.
  return { key: `${name}/` as Key, rangeEnd: `${name}0` as Key }
}

export class KeyQueue {
  readonly #parts: KeyQueueParts
  readonly #waits = new Set<KeyWatch>()
  /** Places whose deletion failed and will be retried. */
  readonly #leaving = new Set<QueuePlace>()
  #stopped = false

  constructor(parts: KeyQueueParts) {
    this.#parts = parts
  }

  /** The number of contenders waiting for their turn. */
  get waitingCount(): number {
    return this.#waits.size
  }

  /**
   * Joins the end of the queue, or finds the lease's existing place. Rejects with the transaction's
   * StatusError; if its outcome is unknown, the place is given up.
   */
  async enter(name: Key, lease: bigint, value: Uint8Array, caller: Caller): Promise<QueueEntry> {
    if (this.#stopped) throw etcdError('stopped')
    const { store, kv } = this.#parts
    const key = `${name}/${lease.toString(16)}` as Key
    const revisionBefore = store.currentRevision
    const txn = {
      compare: [createdAt(key, 0)],
      success: [putOp(key, value, lease)],
      failure: [rangeOp(key)],
    }
    try {
      return entryOf(name, key, await promiseOf(kv.txn(txn, caller)))
    } catch (error) {
      const isUnknown = error instanceof StatusError && error.code === STATUS.UNAVAILABLE
      // Try only once, since the place may later belong to another call. Use the caller's identity,
      // because its permission to write the key is also unknown.
      const { identity } = caller
      const compare = createdAfter(key, revisionBefore)
      if (isUnknown) void this.#delete(compare, { identity, cancelled: false })
      throw error
    }
  }

  /**
   * Resolves once no older key is left. If the caller cancels or the server stops, the entry leaves
   * the queue and this rejects with a StatusError. An entry that already had its turn before this
   * call keeps it.
   */
  async awaitTurn(entry: QueueEntry, call: ClientCall): Promise<Turn> {
    // Read at the entry's revision first, so that its header is accurate if it need not wait.
    let revision = this.#readable(entry.header.revision ?? 0)
    let waited = revision === 0
    try {
      for (;;) {
        const before = await this.#placeBefore(entry, revision, call)
        revision = 0
        if (call.cancelled) throw new StatusError(STATUS.CANCELLED, 'context canceled')
        if (!this.#isThere(entry)) return { ok: false, error: 'place-lost' }
        if (before === undefined) break
        waited = true
        if (this.#isThere(before)) await this.#untilGone(before, entry, call)
      }
      if (!waited) return { ok: true, waited, header: entry.header }
      return await this.#confirmTurn(entry, call)
    } catch (error) {
      if (waited || entry.isNew) await this.leave(entry)
      throw error
    }
  }

  /** Deletes the key unless it has been recreated. Resolves after the first attempt. */
  async leave(place: QueuePlace): Promise<void> {
    const outcome = await this.#delete(createdAt(place.key, place.createRevision), SERVER)
    if (!outcome.ok && outcome.error !== 'stopped') this.#leaving.add(place)
  }

  /** Runs on every heartbeat: retries failed deletions. */
  tick(): void {
    for (const place of this.#leaving) {
      this.#leaving.delete(place)
      void this.leave(place)
    }
  }

  /** Ends all waits and rejects new contenders. */
  stop(): void {
    this.#stopped = true
    for (const wait of this.#waits) wait.close()
  }

  /**
   * Returns the entry's predecessor. A local read is enough: the entry has been applied here, and
   * an older key that is gone cannot come back.
   */
  async #placeBefore(
    { name, createRevision }: QueueEntry,
    revision: number,
    caller: Caller,
  ): Promise<QueuePlace | undefined> {
    const { kvs } = await this.#parts.kv.range(
      rangeRequest({
        ...queueRange(name),
        sortTarget: SortTarget.CREATE,
        sortOrder: SortOrder.DESCEND,
        maxCreateRevision: createRevision - 1,
        limit: 1,
        keysOnly: true,
        serializable: true,
        revision,
      }),
      caller,
    )
    const record = kvs?.[0]
    return record === undefined ? undefined : decodeKeyValue(record)
  }

  /** Falls back to 0, the current revision, if `revision` is compacted. */
  #readable(revision: number): number {
    return revision < this.#parts.store.compactedRevision ? 0 : revision
  }

  #isThere({ key, createRevision }: QueuePlace): boolean {
    const { store } = this.#parts
    return store.versionAt(key, store.currentRevision)?.createRevision === createRevision
  }

  /** Waits until either key is deleted. Both must exist in the current turn. */
  async #untilGone(before: QueuePlace, entry: QueuePlace, call: ClientCall): Promise<void> {
    if (this.#stopped) throw etcdError('stopped')
    const wait = new KeyWatch(this.#parts.hub)
    for (const { key } of [before, entry]) {
      wait.add({ type: 'point', key }, { startRevision: 0, only: 'deletes' })
    }
    this.#waits.add(wait)
    call.onCancel(() => wait.close())
    await wait.next()
    this.#waits.delete(wait)
    wait.close()
    if (this.#stopped) throw etcdError('stopped')
  }

  /**
   * Asks the leader whether the entry's lease is still alive. After a long wait it may have
   * expired, with the revocation not yet applied here or anywhere.
   */
  async #confirmTurn(entry: QueueEntry, call: ClientCall): Promise<Turn> {
    const { store, leases, headers } = this.#parts
    const version = store.versionAt(entry.key, store.currentRevision)
    const lease = version === undefined ? 0n : leaseOf(store.record(version.modRevision))
    const found = await leases.lookUp(lease)
    if (!found.ok) throw etcdError(found.error)
    if (call.cancelled) throw new StatusError(STATUS.CANCELLED, 'context canceled')
    const hasEnded = lease !== 0n && (found.lease === undefined || found.remainingMs <= 0)
    if (!hasEnded && this.#isThere(entry)) {
      return { ok: true, waited: true, header: headers.at(store.currentRevision) }
    }
    await this.leave(entry)
    return { ok: false, error: 'place-lost' }
  }

  #delete(compare: Compare, caller: Caller): Promise<Outcome<object>> {
    const value = { compare: [compare], success: [deleteOp(compare.key)], failure: [] }
    return this.#parts.proposer.propose({ case: 'txn', value }, caller, 'upkeep')
  }
}

function entryOf(
  name: Key,
  key: Key,
  { header, succeeded, responses }: TxnResponseInput,
): QueueEntry {
  const common = { name, key, header: header ?? {} }
  const found = responses?.[0]?.response
  const record = found?.case === 'responseRange' ? found.value.kvs?.[0] : undefined
  if (succeeded === true || record === undefined) {
    return { ...common, createRevision: header?.revision ?? 0, isNew: true, value: undefined }
  }
  const { createRevision, value } = decodeKeyValue(record)
  return { ...common, createRevision, isNew: false, value }
}
