/**
 * The queue behind a lock or an election, as Go's `concurrency` package keeps it: each client puts
 * a leased key under one prefix, and the oldest key is the owner.
 */

import { endOfPrefix } from '../../base/key-range.ts'
import { ZERO_KEY, type Key } from '../../base/key.ts'
import * as pb from '../../codec/etcdserverpb.ts'
import { decodeKeyValue, Event_EventType, type Event } from '../../codec/mvccpb.ts'
import type { EtcdClient } from '../etcd-client.ts'
import { cancelReasonOf, untilAnswered, watchAndResume } from '../watch.ts'

const { ASCEND, DESCEND } = pb.RangeRequest_SortOrder

export class WaitQueue {
  readonly #client: EtcdClient
  readonly #range: { readonly key: Key; readonly rangeEnd: Key }
  readonly #onBreak: (error: unknown) => void
  #hasRead = false

  /** `onBreak` runs when a watch loses its member. */
  constructor(client: EtcdClient, name: Key, onBreak: (error: unknown) => void) {
    const key = `${name}/` as Key
    this.#client = client
    this.#range = { key, rangeEnd: endOfPrefix(key) ?? ZERO_KEY }
    this.#onBreak = onBreak
  }

  /** Joins the queue and waits to own it. Returns the response to a read of the owner's key. */
  async acquire(lease: bigint, value?: Uint8Array): Promise<pb.RangeResponse> {
    const key = (this.#range.key + lease.toString(16)) as Key
    const { header } = await this.#client.kv.put({ key, value, lease })
    const maxCreateRevision = (header?.revision ?? 0) - 1
    for (;;) {
      const ahead = await this.#first({ sortOrder: DESCEND, maxCreateRevision })
      if (ahead.kvs[0] === undefined) break
      // Watching only the predecessor wakes one waiter for each release.
      const predecessor = { key: decodeKeyValue(ahead.kvs[0]).key }
      for await (const { event } of this.#eventsAfter(ahead, predecessor))
        if (isDelete(event)) break
    }
    const own = await this.#read({ key })
    if (own.kvs.length === 0) throw new Error('the lease expired while waiting')
    return own
  }

  /** Yields the owner's key, and again whenever the owner or its value changes. */
  async *owners(): AsyncGenerator<pb.RangeResponseInput, never> {
    for (;;) {
      const oldest = await this.#first({ sortOrder: ASCEND })
      let owner: pb.RangeResponseInput = { header: oldest.header, kvs: oldest.kvs }
      if (oldest.kvs.length === 0) {
        for await (const { event, header } of this.#eventsAfter(oldest, this.#range)) {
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

  #first(request: pb.RangeRequestInput): Promise<pb.RangeResponse> {
    const sortTarget = pb.RangeRequest_SortTarget.CREATE
    return this.#read({ ...this.#range, ...request, sortTarget, limit: 1 })
  }

  /** Only the first read gives up during an outage, because the endpoints may be wrong. */
  async #read(request: pb.RangeRequestInput): Promise<pb.RangeResponse> {
    const read = (): Promise<pb.RangeResponse> => this.#client.kv.range(request)
    const response = await (this.#hasRead
      ? untilAnswered(this.#client, read, this.#onBreak)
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
