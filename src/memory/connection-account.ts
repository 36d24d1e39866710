/** One connection's memory and progress. A charge can outlast the connection, as a proposal does. */

import type { AccountClient } from './client-table.ts'
import type { MemoryGovernor } from './governor.ts'
import { Balance, type Charge } from './ledger.ts'

/** A connection may always have this many calls in flight, and as many streams that renew leases. */
const FREE_CALLS = 16
/**
 * A connection may hold this much more than it has had. That covers a first stream and its watch,
 * which a client that has just been admitted could not get from another member.
 */
const SLACK_BYTES = 4096
/** A smaller transfer never counts as stalled. The events of a watcher that keeps up are one. */
const TRANSFER_BYTES_MIN = 4096
/**
 * A client makes progress by taking this much of its output. Pings and renewals go on while its
 * other streams are stuck, but need minutes to add up to this.
 */
const PROGRESS_BYTES = 16 * 1024

export interface SocketProbe {
  /** The bytes that the kernel has taken for sending so far. */
  takenBytes(): number
  /** Undefined once the socket is closed. */
  inode(): number | undefined
  /** Closes a TCP socket, and discards what the kernel has yet to send. */
  reset(): void
}

export class ConnectionAccount {
  readonly governor: MemoryGovernor
  readonly balance: Balance
  readonly openedMs: number
  client: AccountClient
  hasCalled = false
  /** The calls in flight, and the streams that renew leases. */
  readonly counts = { calls: 0, renewals: 0 }
  /** The part of the `held` bytes that those calls and streams, and their requests, take. */
  callBytes = 0
  /** The traffic that `client` has yet to get. The first call comes before the user is known. */
  readonly traffic = { calls: 0, bytes: 0 }
  /** Whether the connection was refused. All its calls fail until it is closed. */
  isRefused = false
  /** Closes the connection. An engine may replace this with a way that reports the reason. */
  disconnect: () => void = () => undefined
  /** Takes the first user who logs in or calls on this connection. */
  onUser: ((name: string) => void) | undefined
  /** Called when the connection may not grow. */
  onRefused: ((client: AccountClient) => void) | undefined
  socket: SocketProbe | undefined
  /** The bytes that the kernel had yet to deliver, when the member last asked. */
  queuedBytes = 0
  /** The cost of the connection itself, without its calls and watches. */
  readonly ownBytes: number
  /** The most that the connection was admitted to hold, in calls and in all else. */
  readonly #admittedBytes: { calls: number; lasting: number }
  #progress = { atMs: 0, deliveredBytes: 0 }

  constructor(governor: MemoryGovernor, client: AccountClient, ownBytes = 0) {
    this.ownBytes = ownBytes
    this.#admittedBytes = { calls: 0, lasting: ownBytes }
    this.governor = governor
    this.openedMs = governor.runMs
    this.client = client
    this.balance = new Balance(client.balance)
  }

  /** Whether the connection has so few calls in flight that it cannot cause an overload. */
  get hasFewCalls(): boolean {
    return this.counts.calls <= FREE_CALLS
  }

  /** The time for which the client has neither read nor sent what it should. The socket is checked only here. */
  get stalledMs(): number {
    if (!this.#hasTransfer && this.queuedBytes < TRANSFER_BYTES_MIN) return 0
    const deliveredBytes = (this.socket?.takenBytes() ?? 0) - this.queuedBytes
    if (Math.abs(deliveredBytes - this.#progress.deliveredBytes) >= PROGRESS_BYTES)
      this.#progress = { atMs: this.governor.runMs, deliveredBytes }
    return this.governor.runMs - this.#progress.atMs
  }

  reserve(charge: Charge, bytes: number): void {
    this.adjust(charge, bytes)
  }

  release(charge: Charge, bytes: number): void {
    this.adjust(charge, -bytes)
  }

  /** Reserves a positive amount, and releases a negative one. */
  adjust(charge: Charge, bytes: number): void {
    if (charge === 'transfer' && (-bytes >= TRANSFER_BYTES_MIN || !this.#hasTransfer))
      this.onProgress()
    this.governor.adjust(this.balance, charge, bytes)
  }

  /** `change` is 1 for a new watch, and -1 for one that ends. */
  countWatch(bytes: number, change: 1 | -1): void {
    this.balance.adjust('watches', change)
    this.adjust('held', change * bytes)
  }

  /** Records that the client has taken, or has sent, a part of a transfer. */
  onProgress(): void {
    this.#progress.atMs = this.governor.runMs
  }

  onSent(bytes: number): void {
    this.traffic.bytes += bytes
    this.governor.onAllocated(bytes)
  }

  passOnTraffic(): void {
    this.client.current.calls += this.traffic.calls
    this.client.current.bytes += this.traffic.bytes
    this.traffic.calls = this.traffic.bytes = 0
  }

  /** Whether the connection may open a stream or a watch. Reserve its memory first, if that is known. */
  mayGrow(): boolean {
    this.hasCalled = true
    return this.#mayHold('lasting', this.balance.bytesOf('held') - this.callBytes)
  }

  /** Like `mayGrow`, for a call that is already counted and charged. */
  mayCall(kind: 'calls' | 'renewals'): boolean {
    this.hasCalled = true
    if (this.counts[kind] <= FREE_CALLS) return !this.isRefused
    return this.#mayHold('calls', this.callBytes)
  }

  /** Whether new work may start. If not, it waits in `retry`. */
  hasRoom(bytes = 0): boolean {
    const { application, balance } = this.client
    return this.governor.hasRoom(bytes, application.balance, balance)
  }

  /** Admitted work may take a quarter of a step more, so that it can finish and release its memory. */
  hasRoomToFinish(bytes = 0): boolean {
    return this.hasRoom(bytes - this.governor.stepBytes / 4)
  }

  retry(attempt: () => boolean): void {
    this.governor.retry(attempt)
  }

  /** A connection grows within its client's share. Beyond that, it only regains what it has had. */
  #mayHold(part: 'calls' | 'lasting', bytes: number): boolean {
    if (this.isRefused) return false
    const { roomBytes, stepBytes } = this.governor
    const admitted = this.#admittedBytes
    if (this.client.shareLeft('held', roomBytes) > 0) {
      admitted[part] = Math.max(admitted[part], bytes)
      return true
    }
    // The connections may have had their peaks at different times, so not all of them need fit.
    if (bytes <= admitted[part] + SLACK_BYTES && roomBytes > -stepBytes) return true
    this.onRefused?.(this.client)
    return false
  }

  get #hasTransfer(): boolean {
    return this.balance.bytesOf('transfer') >= TRANSFER_BYTES_MIN
  }
}
