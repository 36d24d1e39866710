/**
 * Admits the large writes of all clients. An upload counts from the moment that its size is announced
 * until its handler has finished. Without room it waits in its client's memory, because its stream gets
 * no flow-control credit. Other calls on the same connection go on.
 *
 * A connection's first upload waits only for real memory. So a client that stalls in the middle of its
 * uploads slows other writers down, but cannot stop them.
 */

import { FairQueue } from '../../base/fair-queue.ts'
import type { Holder } from './holder.ts'
import type { MemoryLedger } from './ledger.ts'

/** A request up to this size never waits. */
export const SMALL_REQUEST_BYTES = 4 * 1024

/** More would only wait for replication, and time out there. */
const RUNNING = { spareShare: 1 / 16, bytesMax: 32 * 1024 * 1024 }
/** A write is copied into a proposal, messages to the other members, the log and a record. */
const COPIES = 6

export interface Upload {
  readonly holder: Holder
  readonly bytes: number
  /** Called if the upload had to wait. It must not enter or leave the pool. */
  readonly onResumed: () => void
  isRunning: boolean
}

export class UploadPool {
  readonly #ledger: MemoryLedger
  readonly #waiting = new FairQueue<Holder, Upload>()
  /** The number of running uploads of each connection that has any. */
  readonly #running = new Map<Holder, number>()
  #usedBytes = 0

  constructor(ledger: MemoryLedger) {
    this.#ledger = ledger
  }

  /** The bytes up to which a connection may run several uploads. */
  get maxBytes(): number {
    return Math.min(this.#ledger.spareBytes * RUNNING.spareShare, RUNNING.bytesMax)
  }

  /** Pass the result to `leave`, which may be called again. */
  enter(holder: Holder, bytes: number, onResumed: () => void): Upload {
    const upload: Upload = { holder, bytes, onResumed, isRunning: false }
    if (!this.#waiting.has(holder) && this.#mayRun(holder)) {
      this.#count(upload, 1)
    } else {
      this.#waiting.add(holder, upload)
      this.#ledger.retry(this.#resume)
    }
    return upload
  }

  leave(upload: Upload): void {
    if (!upload.isRunning) return this.#waiting.delete(upload.holder, upload)
    this.#count(upload, -1)
    this.#resume()
  }

  readonly #mayRun = (holder: Holder): boolean =>
    this.#running.has(holder) ? this.#usedBytes < this.maxBytes : holder.hasRoom()

  /** Returns whether no upload is left waiting. */
  readonly #resume = (): boolean => {
    while (this.#waiting.size > 0) {
      const upload = this.#waiting.take(this.#mayRun)
      if (upload === undefined) return false
      this.#count(upload, 1)
      upload.onResumed()
    }
    return true
  }

  #count(upload: Upload, sign: 1 | -1): void {
    const { holder, bytes } = upload
    const running = (this.#running.get(holder) ?? 0) + sign
    if (running === 0) this.#running.delete(holder)
    else this.#running.set(holder, running)
    upload.isRunning = sign > 0
    this.#usedBytes += sign * bytes
    this.#ledger.promisedBytes += sign * bytes * COPIES
    holder.chargeWork(sign * bytes)
  }
}
