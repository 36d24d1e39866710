/**
 * The queue behind a lock or an election, as Go's `concurrency` package keeps it: each client puts
 * a leased key under one prefix, and the oldest key is the owner.
 */

import type { Key } from '../../base/key.ts'
import * as pb from '../../codec/etcdserverpb.ts'
import { decodeKeyValue, Event_EventType, type Event } from '../../codec/mvccpb.ts'
import type { EtcdClient } from '../etcd-client.ts'
import { wirePrefix, type WireRange } from '../key-pages.ts'
import { retrying } from '../retries.ts'
import { cancelReasonOf, watchAndResume } from '../watch.ts'

const { ASCEND, DESCEND } = pb.RangeRequest_SortOrder
const { CREATE } = pb.RangeRequest_SortTarget

function queueRange(name: Key): WireRange {
  return wirePrefix(`${name}/` as Key)
}

/** Reads the key that owns the queue. */
export function ownerRequest(name: Key): pb.RangeRequestInput {
  return { ...queueRange(name), sortTarget: CREATE, sortOrder: ASCEND, limit: 1 }
}

/** Reads the key just ahead of the one that was created at `revision`. */
export function predecessorRequest(name: Key, revision: number): pb.RangeRequestInput {
  return { ...ownerRequest(name), sortOrder: DESCEND, maxCreateRevision: revision - 1 }
}

/** Holds if the key was created at `revision`, or if it is absent and `revision` is 0. */
export function createdAt(key: Key, revision: number): pb.CompareInput {
  const target = pb.Compare_CompareTarget.CREATE
  return { key, target, targetUnion: { case: 'createRevision', value: revision } }
}

/** Observes a queue without joining it. */
export class WaitQueue {
  readonly #client: EtcdClient
  readonly #name: Key
  readonly #onBreak: (error: unknown) => void
  #hasRead = false

  /** `onBreak` runs when a watch loses its member. */
  constructor(client: EtcdClient, name: Key, onBreak: (error: unknown) => void) {
    this.#client = client
    this.#name = name
    this.#onBreak = onBreak
  }

  /** Yields the owner's key, and again whenever the owner or its value changes. */
  async *owners(): AsyncGenerator<pb.RangeResponseInput, never> {
    for (;;) {
      const oldest = await this.#read(ownerRequest(this.#name))
      let owner: pb.RangeResponseInput = { header: oldest.header, kvs: oldest.kvs }
      if (oldest.kvs.length === 0) {
        for await (const { event, header } of this.#eventsAfter(oldest, queueRange(this.#name))) {
          if (event.kv === undefined || isDelete(event)) continue
          const revision = decodeKeyValue(event.kv).modRevision
          owner = { header: { ...header, revision }, kvs: [event.kv] }
          break
        }
      }
      yield owner
      const { key } = decodeKeyValue(owner.kvs?.[0] ?? new Uint8Array(0))
      for await (const { event, header } of this.#eventsAfter(owner, { key })) {
        if (event.kv === undefined || isDelete(event)) break
        yield { header, kvs: [event.kv] }
      }
    }
  }

  /** Only the first read gives up during an outage, because the endpoints may be wrong. */
  async #read(request: pb.RangeRequestInput): Promise<pb.RangeResponse> {
    const read = (): Promise<pb.RangeResponse> => this.#client.kv.range(request)
    const response = await (this.#hasRead
      ? retrying(this.#client, read, { onBreak: this.#onBreak })
      : read())
    this.#hasRead = true
    return response
  }

  async *#eventsAfter(
    read: pb.RangeResponseInput,
    range: pb.WatchCreateRequestInput,
  ): AsyncGenerator<{ event: Event; header: pb.ResponseHeader | undefined }> {
    const watch = { ...range, startRevision: (read.header?.revision ?? 0) + 1 }
    for await (const { response } of watchAndResume(this.#client, [watch], this.#onBreak)) {
      if (response.canceled) throw new Error(`the watch was cancelled: ${cancelReasonOf(response)}`)
      for (const event of response.events) yield { event, header: response.header }
    }
  }
}

function isDelete({ type }: Event): boolean {
  return type === Event_EventType.DELETE
}
