/** One connection's memory, and its progress. Its charges can outlast it, as its proposals do. */

import type { AccountClient } from './client-table.ts'
import type { MemoryGovernor } from './governor.ts'
import { Balance, type Charge } from './ledger.ts'

/** A connection may always have this many calls in flight, and as many streams that renew leases. */
const FREE_CALLS = 16
/** A smaller transfer, such as the events of a watcher that keeps up, is not worth waiting for. */
const TRANSFER_BYTES_MIN = 4096
/** Pings and renewals go on while other streams are stuck, but take minutes to add up to this. */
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
  client: AccountClient
  /** The calls in flight, and the streams that renew leases. */
  readonly counts = { calls: 0, renewals: 0 }
  /** The part of its `held` bytes that the calls in flight and their requests take. */
  callBytes = 0
  /** It counts its own traffic, because its first call comes before its user is known. */
  readonly traffic = { calls: 0, bytes: 0 }
  /** Whether it stays open only to tell its client why it is refused. */
  isRefused = false
  /** Closes the connection. An engine may replace this with a way that reports the reason. */
  disconnect: () => void = () => undefined
  /** Takes the first user who calls on this connection. */
  onUser: ((name: string) => void) | undefined
  /** Called when it may not grow. */
  onRefused: ((client: AccountClient) => void) | undefined
  socket: SocketProbe | undefined
  /** The bytes that the kernel had yet to deliver, when the member last asked. */
  queuedBytes = 0
  #progress = { atMs: 0, deliveredBytes: 0 }

  constructor(governor: MemoryGovernor, client: AccountClient) {
    this.governor = governor
    this.client = client
    this.balance = new Balance(client.balance)
  }

  /** Whether it has so few calls in flight that it cannot be the cause of an overload. */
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
    this.balance.count('watches', change)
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

  /** Whether it may open a stream or a watch. Reserve its memory first, if that is known. */
  mayGrow(): boolean {
    if (this.isRefused) return false
    if (this.governor.mayGrow(this.balance)) return true
    this.onRefused?.(this.client)
    return false
  }

  /** Like `mayGrow`, for a call that it has counted already. */
  mayCall(kind: 'calls' | 'renewals'): boolean {
    return (this.counts[kind] <= FREE_CALLS && !this.isRefused) || this.mayGrow()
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

  get #hasTransfer(): boolean {
    return this.balance.bytesOf('transfer') >= TRANSFER_BYTES_MIN
  }
}
