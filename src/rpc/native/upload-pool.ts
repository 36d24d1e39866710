/**
 * Limits the large writes that all clients have in this member at once. An upload counts from the
 * prefix that announces its size until its call ends. Without room it waits in its client's memory,
 * because its stream gets no flow-control credit. Other calls on the same connection go on.
 *
 * Each connection may always have one upload. So a client that stalls in the middle of its uploads
 * slows other writers down, but cannot stop them.
 *
 * Pausing the socket instead of withholding credit would also stop the client's lease renewals.
 *
 * Streams start with a window of 1 MiB, which most requests fit into. So the first time that an
 * upload must wait, its connection's initial window drops to 16 KiB. From then on, a longer request
 * on that connection costs one more round trip.
 */

import { FairQueue } from '../../base/fair-queue.ts'

/** A stream keeps at least this window, so a request that fits into it cannot be made to wait. */
export const NARROW_WINDOW_BYTES = 16 * 1024

/** A connection. Only the pool changes the count. */
export interface Uploader {
  runningUploads: number
}

/** The flow control of an upload's stream. */
export interface UploadStream {
  pauseUpload(): void
  resumeUpload(): void
}

export interface Upload {
  readonly uploader: Uploader
  readonly stream: UploadStream
  readonly bytes: number
  isRunning: boolean
}

export class UploadPool {
  readonly #maxBytes: number
  /** Invariant: empty unless the pool is full, and each of its owners has a running upload. */
  readonly #waiting = new FairQueue<Uploader, Upload>()
  #usedBytes = 0

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes
  }

  /** Pass the result to `leave` exactly once. */
  enter(uploader: Uploader, stream: UploadStream, bytes: number): Upload {
    const upload: Upload = { uploader, stream, bytes, isRunning: false }
    if (this.#hasRoom || uploader.runningUploads === 0) {
      this.#run(upload)
    } else {
      this.#waiting.add(uploader, upload)
      stream.pauseUpload()
    }
    return upload
  }

  leave(upload: Upload): void {
    const { uploader } = upload
    if (!upload.isRunning) return this.#waiting.delete(uploader, upload)
    this.#usedBytes -= upload.bytes
    uploader.runningUploads--
    if (uploader.runningUploads === 0 && this.#waiting.has(uploader)) {
      this.#resumeNext((other) => other === uploader)
    }
    while (this.#hasRoom && this.#waiting.size > 0) this.#resumeNext()
  }

  get #hasRoom(): boolean {
    return this.#usedBytes < this.#maxBytes
  }

  #resumeNext(isChosen?: (uploader: Uploader) => boolean): void {
    const upload = this.#waiting.take(isChosen)
    if (upload === undefined) return
    this.#run(upload)
    upload.stream.resumeUpload()
  }

  #run(upload: Upload): void {
    upload.isRunning = true
    upload.uploader.runningUploads++
    this.#usedBytes += upload.bytes
  }
}
