/**
 * Keeps followers from acting on a part of a write. Before a batch is sent, each folder that it
 * writes to gets its markers, and all of them stay until the write ends. So a follower finds them
 * in any of its layers that has changed. See `marker-keys.ts`.
 */

import { inBatches } from '../base/batches.ts'
import { EMPTY_KEY, type Key } from '../base/key.ts'
import { lastingMarkerOf, leasedMarkerOf, markedKeyOf } from '../base/marker-keys.ts'
import { isRefusal } from '../client/errors/refusals.ts'
import {
  Compare_CompareTarget as CompareTarget,
  type TxnResponse,
} from '../codec/generated/etcdserverpb.ts'
import { decodeKeyValue } from '../codec/generated/mvccpb.ts'
import { BATCH_KEYS, type WritePort } from './guarded-writer.ts'

export interface MarkerPort extends WritePort {
  grant(ttl: number): Promise<bigint>
  renew(lease: bigint): Promise<unknown>
  revoke(lease: bigint): Promise<unknown>
}

export interface MarkedWrite {
  /** The revision at which the write began. */
  readonly start: number
  /** Is marked first, so that a write of a few keys cannot pass for a repeat. */
  readonly lastKey: Key | undefined
}

const MARKER_TTL = 10
const RENEWAL_MS = 2000
/**
 * Beyond this many folders, a batch marks only the folder of its last key. That still reaches each
 * folder whose keys continue in a later batch.
 */
const EVERY_FOLDER_MAX = 1000
/** Kubernetes, DNS servers and Quorate parse every key here, and would fail on a marker. */
const UNMARKED = /^\/registry\/|^\/skydns\/|\/\/skydns\/|^quorate\//

export class WriteMarkers {
  /** Undefined until the first marker is needed. */
  lease: bigint | undefined
  /** The revisions that have put a lasting marker. */
  readonly revisions: number[] = []
  readonly #port: MarkerPort
  readonly #onFailure: (error: unknown) => void
  readonly #folders = new Set<string>()
  readonly #marked = new Set<Key>()
  readonly #write: MarkedWrite
  #hasFailed = false
  /** Batches in flight may split at the same time, and must share one lease. */
  #covering: Promise<void> = Promise.resolve()

  /** `onFailure` runs once if a marker cannot be written. Unless it throws, the write goes on. */
  constructor(port: MarkerPort, write: MarkedWrite, onFailure: (error: unknown) => void) {
    this.#write = write
    this.#port = port
    this.#onFailure = onFailure
  }

  /** Continues a write that an earlier step has begun. */
  resume(lease: bigint, markers: readonly Key[]): void {
    this.lease = lease
    for (const marker of markers) this.#remember(markedKeyOf(marker))
  }

  /** Renews the lease while `work` runs. */
  async during<Result>(work: () => Promise<Result>): Promise<Result> {
    const timer = setInterval(() => {
      if (this.lease !== undefined) this.#port.renew(this.lease).catch(() => undefined)
    }, RENEWAL_MS)
    try {
      return await work()
    } finally {
      clearInterval(timer)
    }
  }

  /** Marks the folders of a batch's keys, which are in order. */
  cover(batch: readonly Key[]): Promise<void> {
    return (this.#covering = this.#covering.then(() => this.#cover(batch)))
  }

  async #cover(batch: readonly Key[]): Promise<void> {
    const keys = this.#folders.size < EVERY_FOLDER_MAX ? batch : batch.slice(-1)
    const fresh = keys.filter((key) => !this.#folders.has(folderOf(key)))
    const wanted = new Set(new Map(fresh.map((key) => [folderOf(key), key])).values())
    const { lastKey } = this.#write
    if (this.#folders.size === 0 && lastKey !== undefined) wanted.add(lastKey)
    await this.mark([...wanted].filter((key) => !UNMARKED.test(key)))
  }

  /** Marks each of these keys. */
  async mark(keys: readonly Key[]): Promise<void> {
    const fresh = keys.filter((key) => !this.#marked.has(key))
    if (fresh.length === 0 || this.#hasFailed) return
    try {
      const lease = (this.lease ??= await this.#retrying(() => this.#port.grant(MARKER_TTL)))
      await this.#inBatches(fresh, BATCH_KEYS >> 1, (batch) => this.#put(batch, lease))
    } catch (error) {
      this.#hasFailed = true
      this.#onFailure(error)
    }
  }

  /** Removes this write's markers, and the lasting ones of the writes that it has `completed`. */
  async finish(completed: readonly Key[] = []): Promise<void> {
    const own = [...this.#marked].map((key) => lastingMarkerOf(key, this.#write.start))
    await this.#inBatches([...new Set([...own, ...completed])], BATCH_KEYS, (batch) =>
      this.#port.txn({
        success: batch.map((key) => ({ request: { case: 'requestDeleteRange', value: { key } } })),
      }),
    )
    await this.release()
  }

  /** Tells the readers that this writer is gone, so that they need not wait for its lease. */
  async release(): Promise<void> {
    if (this.lease !== undefined) await this.#port.revoke(this.lease).catch(() => undefined)
  }

  /**
   * An attempt that timed out may be applied after the write has finished. It then puts nothing:
   * either its leased markers are still there, or its lease is gone.
   */
  async #put(keys: readonly Key[], lease: bigint): Promise<void> {
    const puts = keys.flatMap((key) => [
      { key: leasedMarkerOf(key, lease), lease },
      { key: lastingMarkerOf(key, this.#write.start) },
    ])
    const key = leasedMarkerOf(keys[0] ?? EMPTY_KEY, lease)
    const targetUnion = { case: 'modRevision', value: 0 } as const
    const response = await this.#port.txn({
      compare: [{ key, target: CompareTarget.MOD, targetUnion }],
      success: puts.map((value) => ({ request: { case: 'requestPut', value } })),
      failure: [{ request: { case: 'requestRange', value: { key } } }],
    })
    this.revisions.push(revisionOfPut(response))
    for (const one of keys) this.#remember(one)
  }

  #remember(key: Key): void {
    this.#marked.add(key)
    this.#folders.add(folderOf(key))
  }

  /** Halves the transactions until they fit the server's limits. */
  async #inBatches(
    keys: readonly Key[],
    maxItems: number,
    send: (batch: readonly Key[]) => Promise<unknown>,
  ): Promise<void> {
    for (const batch of inBatches(keys, { maxItems, maxBytes: Infinity }, () => 0)) {
      try {
        await this.#retrying(() => send(batch))
      } catch (error) {
        const isLarge = isRefusal(error, 'too-many-ops', 'request-too-large', 'message-too-large')
        if (!isLarge || batch.length === 1) throw error
        await this.#inBatches(batch, batch.length >> 1, send)
      }
    }
  }

  async #retrying<Result>(call: () => Promise<Result>): Promise<Result> {
    const retries = this.#port.retries()
    for (;;) {
      try {
        return await call()
      } catch (error) {
        await retries.pauseAfter(error)
      }
    }
  }
}

/** The guard fails if an earlier attempt took effect and only its response was lost. */
function revisionOfPut({ header, responses: [first] }: TxnResponse): number {
  const [record] = first?.response?.case === 'responseRange' ? first.response.value.kvs : []
  return record ? decodeKeyValue(record).modRevision : (header?.revision ?? 0)
}

function folderOf(key: Key): string {
  return key.slice(0, key.lastIndexOf('/') + 1)
}
