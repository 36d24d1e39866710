/**
 * Keeps followers from acting on a part of a write. Before a batch is sent, each folder that it
 * writes to gets its markers, and all of them stay until the write ends. So a follower finds them
 * in any of its layers that has changed. See `marker-keys.ts`.
 */

import { inBatches } from '../base/batches.ts'
import type { Key } from '../base/key.ts'
import { markedKeyOf, markerKeyOf } from '../base/marker-keys.ts'
import { isRefusal } from '../client/errors/refusals.ts'
import { BATCH_KEYS, type WritePort } from './guarded-writer.ts'

export interface MarkerPort extends WritePort {
  grant(ttl: number): Promise<bigint>
  renew(lease: bigint): Promise<unknown>
  revoke(lease: bigint): Promise<unknown>
}

/** Without a lease, the marker is deleted. */
interface MarkerWrite {
  readonly key: Key
  readonly lease?: bigint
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
  readonly #lasting = new Set<Key>()
  readonly #lastKey: Key | undefined
  #hasFailed = false
  /** Batches in flight may split at the same time, and must share one lease. */
  #covering: Promise<void> = Promise.resolve()

  /**
   * `onFailure` runs once if a marker cannot be written. Unless it throws, the write goes on.
   * `lastKey` is marked from the start, so that a write of a few keys cannot pass for a repeat.
   */
  constructor(port: MarkerPort, onFailure: (error: unknown) => void, lastKey?: Key) {
    this.#lastKey = lastKey
    this.#port = port
    this.#onFailure = onFailure
  }

  /** Continues a write that an earlier step has begun. */
  resume(lease: bigint, markers: readonly Key[]): void {
    this.lease = lease
    for (const marker of markers) {
      this.#folders.add(folderOf(marker))
      this.#lasting.add(markerKeyOf(markedKeyOf(marker), 0n))
    }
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
    if (this.#folders.size === 0 && this.#lastKey !== undefined) wanted.add(this.#lastKey)
    await this.mark([...wanted].filter((key) => !UNMARKED.test(key)))
  }

  /** Marks each of these keys. */
  async mark(keys: readonly Key[]): Promise<void> {
    if (keys.length === 0 || this.#hasFailed) return
    try {
      const lease = (this.lease ??= await this.#retrying(() => this.#port.grant(MARKER_TTL)))
      // A lasting marker that came first would look like that of a dead writer.
      const writes = [lease, 0n].flatMap((one) =>
        keys.map((key) => ({ key: markerKeyOf(key, one), lease: one })),
      )
      await this.#write(writes)
      for (const key of keys) this.#folders.add(folderOf(key))
    } catch (error) {
      this.#hasFailed = true
      this.#onFailure(error)
    }
  }

  /** Removes this write's markers, and the lasting ones of the writes that it has `completed`. */
  async finish(completed: readonly Key[] = []): Promise<void> {
    await this.#write([...new Set([...this.#lasting, ...completed])].map((key) => ({ key })))
    await this.release()
  }

  /** Tells the readers that this writer is gone, so that they need not wait for its lease. */
  async release(): Promise<void> {
    if (this.lease !== undefined) await this.#port.revoke(this.lease).catch(() => undefined)
  }

  /** Halves the transactions until they fit the server's limits. */
  async #write(writes: readonly MarkerWrite[], maxItems = BATCH_KEYS): Promise<void> {
    for (const batch of inBatches(writes, { maxItems, maxBytes: Infinity }, () => 0)) {
      const success = batch.map(
        (value) =>
          ({
            request: {
              case: value.lease === undefined ? 'requestDeleteRange' : 'requestPut',
              value,
            },
          }) as const,
      )
      try {
        const { header } = await this.#retrying(() => this.#port.txn({ success }))
        const lasting = batch.filter(({ lease }) => lease === 0n)
        for (const { key } of lasting) this.#lasting.add(key)
        if (header && lasting.length > 0) this.revisions.push(header.revision)
      } catch (error) {
        const isLarge = isRefusal(error, 'too-many-ops', 'request-too-large', 'message-too-large')
        if (!isLarge || batch.length === 1) throw error
        await this.#write(batch, batch.length >> 1)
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

function folderOf(key: Key): string {
  return key.slice(0, key.lastIndexOf('/') + 1)
}
