/**
 * Keeps followers from acting on a part of a write. Before a batch is sent, each folder that it
 * writes to gets a marker, and all markers stay until the write ends. So a follower finds one in
 * any of its layers that has changed. If the writer dies, the markers expire with their lease.
 */

import { inBatches } from '../base/batches.ts'
import type { Key } from '../base/key.ts'
import { MARKER_DONE, markerKeyOf } from '../base/marker-keys.ts'
import { isRefusal } from '../client/errors/refusals.ts'
import { BATCH_KEYS, type WritePort } from './guarded-writer.ts'

export interface MarkerPort extends WritePort {
  grant(ttl: number): Promise<bigint>
  renew(lease: bigint): Promise<unknown>
  revoke(lease: bigint): Promise<unknown>
}

const MARKER_TTL = 10
const RENEWAL_MS = 2000
/**
 * Beyond this many markers, a batch marks only the folder of its last key. That still reaches each
 * folder whose keys continue in a later batch.
 */
const EVERY_FOLDER_MAX = 1000
/** Kubernetes, DNS servers and Quorate parse every key here, and would fail on a marker. */
const UNMARKED = /^\/registry\/|^\/skydns\/|\/\/skydns\/|^quorate\//

export class WriteMarkers {
  /** Undefined until the first marker is needed. */
  lease: bigint | undefined
  readonly #port: MarkerPort
  readonly #onFailure: (error: unknown) => void
  /** By folder. */
  readonly #markers = new Map<string, Key>()
  #hasFailed = false
  /** Batches in flight may split at the same time, and must share one lease. */
  #covering: Promise<void> = Promise.resolve()

  /** `onFailure` runs once if a marker cannot be written. Unless it throws, the write goes on. */
  constructor(port: MarkerPort, onFailure: (error: unknown) => void) {
    this.#port = port
    this.#onFailure = onFailure
  }

  /** Continues a write that an earlier step has begun. */
  resume(lease: bigint, markers: readonly Key[]): void {
    this.lease = lease
    for (const marker of markers) this.#markers.set(folderOf(marker), marker)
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
    const keys = this.#markers.size < EVERY_FOLDER_MAX ? batch : batch.slice(-1)
    const wanted = new Map(
      keys.filter((key) => !UNMARKED.test(key)).map((key) => [folderOf(key), key]),
    )
    for (const folder of wanted.keys()) if (this.#markers.has(folder)) wanted.delete(folder)
    if (wanted.size === 0 || this.#hasFailed) return
    try {
      const lease = (this.lease ??= await this.#retrying(() => this.#port.grant(MARKER_TTL)))
      const markers = [...wanted.values()].map((key) => markerKeyOf(key, lease))
      await this.#put(markers, '', lease)
      this.resume(lease, markers)
    } catch (error) {
      this.#hasFailed = true
      this.#onFailure(error)
    }
  }

  /** Tells the followers that the write is complete. Rejects if they must await a repeat. */
  async finish(): Promise<void> {
    const { lease } = this
    if (lease === undefined) return
    await this.#put([...this.#markers.values()], MARKER_DONE, lease)
    await this.#port.revoke(lease).catch(() => undefined)
  }

  /** Halves the transactions until they fit the server's limits. */
  async #put(
    keys: readonly Key[],
    text: string,
    lease: bigint,
    maxItems = BATCH_KEYS,
  ): Promise<void> {
    const value = Buffer.from(text)
    for (const batch of inBatches(keys, { maxItems, maxBytes: Infinity }, () => 0)) {
      const success = batch.map((key) => ({
        request: { case: 'requestPut', value: { key, value, lease } } as const,
      }))
      await this.#retrying(() => this.#port.txn({ success })).catch((error: unknown) => {
        const isLarge = isRefusal(error, 'too-many-ops', 'request-too-large', 'message-too-large')
        if (!isLarge || batch.length === 1) throw error
        return this.#put(batch, text, lease, batch.length >> 1)
      })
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
