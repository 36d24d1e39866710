/**
 * Admits the large requests of all clients. Without room, an upload waits in its client's memory, because
 * its stream gets no flow-control credit. Other calls on the same connection go on.
 *
 *     login ─► waiting ─► receiving ─┬─► running ─► ended
 *                                    └─► complete ─┘ (only a write, while there is no room for its copies)
 *
 * A connection's first write waits only for real memory. So a client that stalls in the middle of its
 * uploads slows other writers down, but cannot stop them.
 */

import { FairQueue } from '../../base/fair-queue.ts'
import type { ConnectionAccount } from '../../memory/connection-account.ts'
import type { MemoryGovernor } from '../../memory/governor.ts'
import type { CallContext } from '../call-context.ts'

/** A request up to this size never waits. */
export const SMALL_REQUEST_BYTES = 4 * 1024
/** A request that may be larger needs a login before it is read. No call that works without one comes near it. */
const ANONYMOUS_BYTES_MAX = 64 * 1024

/** More would only wait for replication, and time out there. */
const RUNNING = { spareShare: 1 / 16, bytesMax: 32 * 1024 * 1024 }
/** A write is copied into a proposal, messages to two other members, the log and a record. */
const COPIES = 5

/** Returns undefined if the caller may go on. Otherwise the promise decides, and rejects with a StatusError. */
export type LoginCheck = (path: string, call: CallContext) => Promise<void> | undefined

export interface Uploader {
  /** The upload has had to wait, and may now go on. It must not enter or leave the pool. */
  onUploadResumed(): void
  onUploadRefused(thrown: unknown): void
}

export interface Upload {
  readonly account: ConnectionAccount
  readonly uploader: Uploader
  /** The announced size. */
  readonly bytes: number
  /** Whether it is a put or a transaction. A campaign, for one, could keep its room for days. */
  readonly isWrite: boolean
  stage: 'login' | 'waiting' | 'receiving' | 'complete' | 'running' | 'ended'
  receivedBytes: number
}

export class UploadPool {
  readonly #governor: MemoryGovernor
  readonly #checkLogin: LoginCheck | undefined
  /** The writes in these two stages. */
  readonly #waiting = new FairQueue<ConnectionAccount, Upload>()
  readonly #complete = new FairQueue<ConnectionAccount, Upload>()
  /** The number of admitted writes of each connection that has any. */
  readonly #admitted = new Map<ConnectionAccount, number>()
  #admittedBytes = 0
  readonly #counts = { receiving: 0, complete: 0, running: 0 }

  constructor(governor: MemoryGovernor, checkLogin?: LoginCheck) {
    this.#governor = governor
    this.#checkLogin = checkLogin
  }

  /** The bytes up to which a connection may have several writes admitted. */
  get maxBytes(): number {
    return Math.min(this.#governor.spareBytes * RUNNING.spareShare, RUNNING.bytesMax)
  }

  /** Read the request once the result's stage is 'receiving'. Pass it to `leave` in any case. */
  enter(
    method: { readonly path: string; readonly copiesRequest?: boolean },
    call: CallContext & { readonly account: ConnectionAccount },
    bytes: number,
    uploader: Uploader,
  ): Upload {
    const isWrite = method.copiesRequest === true
    const { account } = call
    const upload: Upload = { account, uploader, bytes, isWrite, stage: 'login', receivedBytes: 0 }
    const login = bytes > ANONYMOUS_BYTES_MAX ? this.#checkLogin?.(method.path, call) : undefined
    if (login === undefined) this.#admitOrQueue(upload)
    login?.then(
      () => upload.stage === 'login' && this.#admitOrQueue(upload) && uploader.onUploadResumed(),
      (thrown: unknown) => upload.stage === 'login' && uploader.onUploadRefused(thrown),
    )
    return upload
  }

  /** `bytes` of the request have arrived so far. Returns false unless they count here. */
  onReceived(upload: Upload, bytes: number): boolean {
    if (upload.stage !== 'receiving') return false
    this.#charge(upload, -1)
    upload.receivedBytes = bytes
    this.#charge(upload, 1)
    return true
  }

  /** Returns whether a write whose request is complete may run. If not, call again when it is resumed. */
  run(upload: Upload): boolean {
    if (upload.stage !== 'receiving') return upload.stage === 'running'
    const mayRun = !this.#complete.has(upload.account) && this.#mayRun(upload.account, upload)
    this.#move(upload, mayRun ? 'running' : 'complete')
    if (!mayRun) this.#enqueue(this.#complete, upload)
    return mayRun
  }

  /** It may be called again. */
  leave(upload: Upload): void {
    const { account, stage } = upload
    this.#move(upload, 'ended')
    if (!upload.isWrite || stage === 'login' || stage === 'ended') return
    if (stage === 'waiting') return this.#waiting.delete(account, upload)
    this.#complete.delete(account, upload)
    this.#countAdmitted(upload, -1)
    this.#resume()
  }

  /** Returns true if the upload is admitted. */
  #admitOrQueue(upload: Upload): boolean {
    const { account, isWrite } = upload
    const mayReceive = isWrite
      ? !this.#waiting.has(account) && this.#mayReceive(account, upload)
      : this.#hasRoomFor(upload)
    if (mayReceive) this.#admit(upload)
    else if (isWrite) this.#enqueue(this.#waiting, this.#move(upload, 'waiting'))
    else account.retry(this.#retrying(this.#move(upload, 'waiting')))
    return mayReceive
  }

  #retrying(upload: Upload): () => boolean {
    return () => {
      if (upload.stage !== 'waiting') return true
      if (!this.#hasRoomFor(upload)) return false
      this.#admit(upload)
      upload.uploader.onUploadResumed()
      return true
    }
  }

  #enqueue(queue: FairQueue<ConnectionAccount, Upload>, upload: Upload): void {
    queue.add(upload.account, upload)
    this.#governor.retry(this.#resume)
  }

  readonly #mayReceive = (account: ConnectionAccount, upload: Upload): boolean =>
    this.#admitted.has(account) ? this.#admittedBytes < this.maxBytes : this.#hasRoomFor(upload)

  /** The only upload may exceed the room, or it could wait forever. */
  #hasRoomFor({ account, bytes }: Upload): boolean {
    const { receiving, complete, running } = this.#counts
    return account.hasRoom(receiving + complete + running === 0 ? 0 : bytes)
  }

  /** One write always runs, or a memory full of complete ones would stay so. */
  readonly #mayRun = (account: ConnectionAccount, { bytes }: Upload): boolean =>
    this.#counts.running === 0 || account.hasRoomToFinish(COPIES * bytes)

  /** Returns whether no write is left in a queue. */
  readonly #resume = (): boolean => {
    while (this.#complete.size + this.#waiting.size > 0) {
      const upload = this.#complete.take(this.#mayRun) ?? this.#waiting.take(this.#mayReceive)
      if (upload === undefined) return false
      if (upload.stage === 'complete') this.#move(upload, 'running')
      else this.#admit(upload)
      upload.uploader.onUploadResumed()
    }
    return true
  }

  #admit(upload: Upload): void {
    this.#move(upload, 'receiving')
    if (upload.isWrite) this.#countAdmitted(upload, 1)
  }

  #countAdmitted({ account, bytes }: Upload, sign: 1 | -1): void {
    const count = (this.#admitted.get(account) ?? 0) + sign
    if (count === 0) this.#admitted.delete(account)
    else this.#admitted.set(account, count)
    this.#admittedBytes += sign * bytes
  }

  #move(upload: Upload, stage: Upload['stage']): Upload {
    this.#charge(upload, -1)
    upload.stage = stage
    this.#charge(upload, 1)
    return upload
  }

  /** Releasing a transfer counts as progress, so every received chunk does. */
  #charge({ account, stage, bytes, receivedBytes }: Upload, sign: 1 | -1): void {
    if (stage === 'login' || stage === 'waiting' || stage === 'ended') return
    this.#counts[stage] += sign
    if (stage === 'receiving') {
      const transferBytes = Math.max(receivedBytes, SMALL_REQUEST_BYTES)
      account.adjust('transfer', sign * transferBytes)
      account.adjust('expected', sign * Math.max(0, bytes - transferBytes))
    } else account.adjust('work', sign * bytes)
    if (stage === 'running') account.adjust('expected', sign * COPIES * bytes)
  }
}
