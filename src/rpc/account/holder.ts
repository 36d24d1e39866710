/** One connection's part of the client account. Its charges can outlast it, as its proposals do. */

import { STATUS, StatusError } from '../status.ts'
import type { MemoryLedger, Level } from './ledger.ts'

/** Clients of about the same size all count as the largest, so that they do not take turns. */
const LARGEST_SHARE = 0.9
/** A connection with this many calls and watches, or a client with this many connections, has no leak. */
const MODEST_COUNT = 16
/** A connection may renew its leases while its other streams are stuck, so less is no progress. */
const PROGRESS_BYTES = 4096

export const OUT_OF_MEMORY =
  'the member is short of memory, and this client holds the most; close unused connections, streams and watches, or send fewer calls at once'

/** etcd's clients give up a watch on RESOURCE_EXHAUSTED, and retry a read on UNAVAILABLE. */
export const EXHAUSTED = new StatusError(STATUS.RESOURCE_EXHAUSTED, OUT_OF_MEMORY)
const BUSY = new StatusError(STATUS.UNAVAILABLE, OUT_OF_MEMORY)

/** A user or certificate name at an address. */
export class AccountClient {
  readonly name: string
  readonly host: string
  /** Its open connections, oldest first. */
  readonly holders = new Set<Holder>()
  bytes = 0
  /** The existing leases that it was granted through this member. */
  leases = 0
  /** Its traffic in the current period, and in the one before. */
  current = { calls: 0, bytes: 0 }
  previous = { calls: 0, bytes: 0 }

  constructor(name = '', host = '') {
    this.name = name
    this.host = host
  }

  /** Its connections are not the cause of an overload, and an operator may share its name and address. */
  get isModest(): boolean {
    return this.holders.size <= MODEST_COUNT
  }

  get recentCalls(): number {
    return this.current.calls + this.previous.calls
  }

  get recentBytes(): number {
    return this.current.bytes + this.previous.bytes
  }

  /** A connection counts its own traffic, because its first call comes before its user is known. */
  takeTraffic(holder: Holder): void {
    this.current.calls += holder.calls
    this.current.bytes += holder.trafficBytes
    holder.calls = holder.trafficBytes = 0
  }
}

export class Holder {
  readonly ledger: MemoryLedger
  client: AccountClient
  bytes = 0
  workBytes = 0
  /** Its calls and watches. */
  count = 0
  watches = 0
  /** Its traffic since its client last took it. */
  calls = 0
  trafficBytes = 0
  /** The ticks of a shortage for which its work has not moved. */
  stalledTicks = 0
  /** Whether it stays open only to tell its client why it is refused. */
  isRefused = false
  /** Closes the connection. An engine may replace this with a way that reports the reason. */
  disconnect: () => void = () => undefined
  /** Takes the first user who calls on this connection. */
  onUser: ((name: string) => void) | undefined

  constructor(ledger: MemoryLedger, client: AccountClient) {
    this.ledger = ledger
    this.client = client
  }

  /** A modest connection is not the cause of an overload, even if its client is. */
  get isModest(): boolean {
    return this.count <= MODEST_COUNT
  }

  /** A watcher that only waits for memory holds less than one that has stopped reading. */
  get holdsWork(): boolean {
    return this.workBytes >= PROGRESS_BYTES
  }

  get isLargest(): boolean {
    return this.client.bytes >= LARGEST_SHARE * this.ledger.largestBytes
  }

  /** A negative amount releases a charge. `count` is the change in calls and watches. */
  charge(bytes: number, count = 0): void {
    const { ledger, client } = this
    this.count += count
    this.bytes += bytes
    client.bytes += bytes
    ledger.bytes += bytes
    if (client.bytes > ledger.largestBytes) ledger.largestBytes = client.bytes
    ledger.onAllocated(bytes)
  }

  /** `count` is 1 for a new watch, and -1 for one that ends. */
  chargeWatch(bytes: number, count: 1 | -1): void {
    this.watches += count
    this.charge(count * bytes, count)
  }

  /** Like `charge`, for bytes that drain by themselves. */
  chargeWork(bytes: number): void {
    this.workBytes += bytes
    if (-bytes >= PROGRESS_BYTES || !this.holdsWork) this.stalledTicks = 0
    this.ledger.workBytes += bytes
    this.charge(bytes)
  }

  /** Only a client that reads is sent another large message. */
  onSent(bytes: number): void {
    this.trafficBytes += bytes
    if (bytes >= PROGRESS_BYTES) this.stalledTicks = 0
    this.ledger.onAllocated(bytes)
  }

  /** Whether new work may start. If not, it waits in `retry`. */
  hasRoom(bytes = 0): boolean {
    if (this.ledger.roomAbove(this.isLargest ? 'work' : 'reserve') >= bytes) return true
    this.ledger.hasDenied = true
    return false
  }

  /** Work that already holds memory may dig deeper, or it could never release that memory. */
  hasRoomToFinish(bytes = 0): boolean {
    return this.hasRoom(bytes - this.ledger.stepBytes / 4)
  }

  retry(attempt: () => boolean): void {
    this.ledger.retry(attempt)
  }

  /** Returns the error for a new call or watch, if it must be refused. */
  refusalAt(level: Level): StatusError | undefined {
    if (this.isRefused) return EXHAUSTED
    if (this.isModest || !this.isLargest || this.ledger.shortfallAt(level) <= 0) return undefined
    return level === 'call' ? BUSY : EXHAUSTED
  }
}
