/**
 * Acknowledges a client's pings, and slows down those that follow every small response.
 *
 * grpc-go and grpc-java size their windows by pinging whenever data arrives and no ping is pending.
 * For a client that makes one call at a time, that doubles the packets and wake-ups. While an
 * acknowledgement is delayed, the client sends no further ping.
 *
 * A client that receives much data needs its estimate, so its pings are acknowledged at once.
 */

import { NO_SLOT, type Timed } from './deadline-wheel.ts'
import type { EngineParts } from './engine-parts.ts'
import type { FrameWriter } from './frame-writer.ts'

/** A ping is frequent if it comes this soon after the last acknowledgement. */
const FREQUENT_MS = 10
/** Keepalive timeouts are hundreds of times as long. */
const DELAY_MS = 20
/** A quarter of the initial window. Clients widen it once two thirds arrive in a round trip. */
const LITTLE_BYTES = 16 * 1024
const PAYLOAD_BYTES = 8

export class PingAcks implements Timed {
  deadlineMs = 0
  deadlineSlot = NO_SLOT
  nextTimed: Timed | undefined
  previousTimed: Timed | undefined
  readonly #writer: FrameWriter
  readonly #parts: EngineParts
  /** The payload of the ping whose acknowledgement is delayed. */
  #delayed: Uint8Array | undefined
  #ackedMs = -Infinity
  #bytesAtPing = 0

  constructor(writer: FrameWriter, parts: EngineParts) {
    this.#writer = writer
    this.#parts = parts
  }

  /** The payload is the eight bytes at `start`. */
  onPing(bytes: Buffer, start: number): void {
    const sentBytes = this.#writer.responseBytes - this.#bytesAtPing
    this.#bytesAtPing = this.#writer.responseBytes
    const isFrequent = this.#parts.nowMs() - this.#ackedMs < FREQUENT_MS
    if (isFrequent && sentBytes > 0 && sentBytes < LITTLE_BYTES && this.#delayed === undefined) {
      this.#delayed = new Uint8Array(bytes.subarray(start, start + PAYLOAD_BYTES))
      this.#parts.deadlines.set(this, DELAY_MS)
      return
    }
    this.#sendDelayed()
    this.#send(bytes, start)
  }

  onDeadline(): void {
    this.#sendDelayed()
  }

  /** Drops a delayed acknowledgement. */
  close(): void {
    this.#delayed = undefined
    this.#parts.deadlines.clear(this)
  }

  #sendDelayed(): void {
    if (this.#delayed === undefined) return
    this.#send(this.#delayed, 0)
    this.close()
  }

  #send(bytes: Uint8Array, start: number): void {
    this.#ackedMs = this.#parts.nowMs()
    this.#writer.ping(bytes, start, true)
  }
}
