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
  /** Other requests have a queue of their own, so that they do not wait behind their connection's writes. */
  readonly #waitingWrites = new FairQueue<ConnectionAccount, Upload>()
  readonly #waitingOthers = new FairQueue<ConnectionAccount, Upload>()
  readonly #complete = new FairQueue<ConnectionAccount, Upload>()
  /** The number of admitted writes of each connection. */
  readonly #admitted = new WeakMap<ConnectionAccount, number>()
  #admittedBytes = 0
  readonly #counts = { admitted: 0, running: 0 }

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
    return mayRun
  }

  /** It may be called again. */
  leave(upload: Upload): void {
    const hasFreedRoom = isAdmitted(upload)
    this.#move(upload, 'ended')
    if (hasFreedRoom) this.#resume()
  }

  /** Returns true if the upload is admitted. */
  #admitOrQueue(upload: Upload): boolean {
    const { account, isWrite } = upload
    const mayReceive =
      !(isWrite && this.#waitingWrites.has(account)) && this.#mayReceive(account, upload)
    this.#move(upload, mayReceive ? 'receiving' : 'waiting')
    return mayReceive
  }

  /** The only upload may exceed the room, or it could wait forever. */
  readonly #mayReceive = (account: ConnectionAccount, { isWrite, bytes }: Upload): boolean =>
    isWrite && (this.#admitted.get(account) ?? 0) > 0
      ? this.#admittedBytes < this.maxBytes
      : account.hasRoom(this.#counts.admitted === 0 ? 0 : bytes)

  /** One write always runs, or a memory full of complete ones would stay so. */
  readonly #mayRun = (account: ConnectionAccount, { bytes }: Upload): boolean =>
    this.#counts.running === 0 || account.hasRoomToFinish(COPIES * bytes)

  /** Returns whether the queues are empty. */
  readonly #resume = (): boolean => {
    while (this.#complete.size + this.#waitingWrites.size + this.#waitingOthers.size > 0) {
      const upload =
        this.#complete.take(this.#mayRun) ??
        this.#waitingWrites.take(this.#mayReceive) ??
        this.#waitingOthers.take(this.#mayReceive)
      if (upload === undefined) return false
      this.#move(upload, upload.stage === 'complete' ? 'running' : 'receiving')
      upload.uploader.onUploadResumed()
    }
    return true
  }

  /** An upload's queue and its charges follow from its stage. */
  #move(upload: Upload, stage: Upload['stage']): void {
    this.#queueOf(upload)?.delete(upload.account, upload)
    this.#charge(upload, -1)
    upload.stage = stage
    this.#charge(upload, 1)
    const queue = this.#queueOf(upload)
    queue?.add(upload.account, upload)
    if (queue !== undefined) this.#governor.retry(this.#resume)
  }

  #queueOf({ stage, isWrite }: Upload): FairQueue<ConnectionAccount, Upload> | undefined {
    if (stage === 'waiting') return isWrite ? this.#waitingWrites : this.#waitingOthers
    return stage === 'complete' ? this.#complete : undefined
  }

  /** Releasing a transfer counts as progress, so every received chunk does. */
  #charge(upload: Upload, sign: 1 | -1): void {
    if (!isAdmitted(upload)) return
    const { account, stage, isWrite, bytes, receivedBytes } = upload
    this.#counts.admitted += sign
    if (isWrite) {
      this.#admitted.set(account, (this.#admitted.get(account) ?? 0) + sign)
      this.#admittedBytes += sign * bytes
    }
    if (stage === 'receiving') {
      const transferBytes = Math.max(receivedBytes, SMALL_REQUEST_BYTES)
      account.adjust('transfer', sign * transferBytes)
      account.adjust('expected', sign * Math.max(0, bytes - transferBytes))
    } else account.adjust('work', sign * bytes)
    if (stage !== 'running') return
    this.#counts.running += sign
    account.adjust('expected', sign * COPIES * bytes)
  }
}

function isAdmitted({ stage }: Upload): boolean {
  return stage === 'receiving' || stage === 'complete' || stage === 'running'
}
