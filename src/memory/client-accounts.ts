/** The accounts of all client connections. It admits new ones, and closes those that must go. */

import { CountedWarnings } from '../base/counted-warnings.ts'
import type { Clock, Logger } from '../base/ports.ts'
import { LEASE_BYTES } from './budget.ts'
import { ClientTable, type AccountClient, type Application } from './client-table.ts'
import { ConnectionAccount } from './connection-account.ts'
import type { MemoryGovernor } from './governor.ts'
import type { Balance, Charge } from './ledger.ts'

/** The memory of an idle connection, as measured with TLS. The other figure is an estimate. */
const CONNECTION_BYTES = { plain: 12 * 1024, tls: 72 * 1024 }
/** TCP retransmits five times within this, so a brief loss of packets is no stall. */
const STALL_MS = 10_000
/** A sample shows the effect of a disconnect only after a collection. */
const STALL_CHECK_MS = 1000
const WARNING_INTERVAL_MS = 10_000
/** The connections beyond the limit whose name is not known yet. The reserved file descriptors cover them. */
const HANDSHAKES_BEYOND_LIMIT = 32

export type ConnectionRefusal = 'memory' | 'max-connections'

/** The charge for a connection itself. It is work unless that is admitted, so a flood takes no reserve. */
interface OwnCharge {
  charge: Charge
  readonly bytes: number
}

export class ClientAccounts {
  readonly governor: MemoryGovernor
  readonly clients: ClientTable
  /** The listeners' common limit. */
  maxConnections = Infinity
  /** Called for each established connection that is closed for lack of memory. */
  onDisconnected: ((client: AccountClient) => void) | undefined
  readonly #warnings: CountedWarnings
  /** The open connections, oldest first, with the charge for each. */
  readonly #open = new Map<ConnectionAccount, OwnCharge>()
  /** A proposal outlasts its connection, and closing more connections would not release it sooner. */
  #shedBalances: Balance[] = []
  #refused: AccountClient | undefined
  #stallCheckDueMs = 0

  constructor(governor: MemoryGovernor, clock: Clock, logger: Logger) {
    this.governor = governor
    this.clients = new ClientTable(clock, governor.total)
    this.#warnings = new CountedWarnings(logger, clock, WARNING_INTERVAL_MS)
    governor.onExhausted = () => this.#shed(this.#byGrowth())
  }

  /** The client that was refused last, while memory is still short. */
  get refused(): AccountClient | undefined {
    return this.#refused
  }

  /** Opens the account of a connection whose name is not known yet. Pass it to `admit` and `close`. */
  open(
    host: string,
    transport: keyof typeof CONNECTION_BYTES,
  ): ConnectionAccount | ConnectionRefusal {
    if (this.#open.size >= this.maxConnections && !this.#mayReplace(host)) return 'max-connections'
    if (this.governor.freeBytes < 0) return 'memory'
    const account = new ConnectionAccount(this.governor, this.clients.enter('', host))
    account.balance.count('connections', 1)
    this.#open.set(account, { charge: 'work', bytes: CONNECTION_BYTES[transport] })
    this.governor.connectionBytes += CONNECTION_BYTES[transport]
    account.reserve('work', CONNECTION_BYTES[transport])
    account.onRefused = this.#onRefused
    return account
  }

  /**
   * Admits a connection once its certificate is known. The caller closes a refused one. At the limit of
   * connections it replaces the newest one of a majority, so that a leak locks nobody else out.
   */
  admit(account: ConnectionAccount, name: string): ConnectionRefusal | undefined {
    if (!this.identify(account, name)) return 'memory'
    if (this.#open.size <= this.maxConnections) return undefined
    const majority = this.#majority()
    const isInMajority = ({ client }: ConnectionAccount): boolean =>
      client === majority || client.application === majority
    const newest = [...this.#open.keys()].findLast(isInMajority)
    if (newest === undefined || isInMajority(account)) return 'max-connections'
    this.#disconnect(newest)
    return undefined
  }

  /** Moves a connection to the application of this name. Returns false if that may not grow by it. */
  identify(account: ConnectionAccount, name: string): boolean {
    const own = this.#open.get(account)
    if (own === undefined) return true
    recharge(account, own, 'held')
    const former = account.client
    account.client = this.clients.enter(name, former.host)
    if (account.client !== former) account.balance.moveTo(account.client.balance)
    this.clients.departIfEmpty(former)
    // Only a connection that is newer than the shortage has grown by its own size.
    const isNew = account.balance.growthOf('held') >= own.bytes
    account.isRefused ||= isNew && !account.mayGrow()
    if (account.isRefused) recharge(account, own, 'work')
    return !account.isRefused
  }

  /** Whether a client may be granted a lease, if keys and leases take `bytes` of their limit. */
  mayLease(client: AccountClient, bytes: number, limitBytes: number): boolean {
    if (this.governor.mayLease(client.balance, bytes, limitBytes)) return true
    const leases = groupOf(client).balance.bytesOf('leases') / LEASE_BYTES
    this.#warnings.warn('leases', 'memory is short: refusing a client that keeps adding leases', {
      client: client.application.name,
      'remote-host': client.host,
      leases,
    })
    return false
  }

  /** It may be called again. */
  close(account: ConnectionAccount): void {
    const own = this.#open.get(account)
    if (own === undefined) return
    this.#open.delete(account)
    account.balance.count('connections', -1)
    this.governor.connectionBytes -= own.bytes
    account.release(own.charge, own.bytes)
    account.passOnTraffic()
    this.clients.departIfEmpty(account.client)
  }

  /** Brings the traffic of all clients up to date. */
  readonly collectTraffic = (): void => {
    for (const account of this.#open.keys()) account.passOnTraffic()
  }

  /** `afterMs` is the planned time since the previous tick. */
  tick(afterMs: number): void {
    const { governor } = this
    governor.tick(afterMs)
    this.clients.tick(this.collectTraffic)
    if (this.#refused !== undefined && !governor.isTight) this.#refused = undefined
    if (!governor.isWorkWaiting || governor.spareBytes >= 0) return
    if (governor.runMs < this.#stallCheckDueMs) return
    this.#stallCheckDueMs = Infinity
    void governor.sendQueues().then((queues) => this.#shedStalled(queues))
  }

  #shedStalled(queues: ReadonlyMap<number | undefined, number>): void {
    this.#stallCheckDueMs = this.governor.runMs + STALL_CHECK_MS
    const all = [...this.#open.keys()]
    for (const account of all)
      account.queuedBytes = queues.size === 0 ? 0 : (queues.get(account.socket?.inode()) ?? 0)
    const stalled = all.filter(({ stalledMs }) => stalledMs >= STALL_MS)
    this.#shed(stalled.sort((a, b) => sizeOf(b) - sizeOf(a)))
  }

  readonly #onRefused = (client: AccountClient): void => {
    const { balance } = groupOf(client)
    this.#refused = client
    this.#warnings.warn('short', 'memory is short: refusing a client that keeps growing', {
      client: client.application.name,
      'remote-host': client.host,
      connections: balance.countOf('connections'),
      bytes: balance.allocatedBytes,
    })
  }

  #majority(): AccountClient | Application | undefined {
    return this.clients.withConnectionsAbove(this.maxConnections / 2 + 1)
  }

  #mayReplace(host: string): boolean {
    if (this.#open.size >= this.maxConnections + HANDSHAKES_BEYOND_LIMIT) return false
    const majority = this.#majority()
    return majority !== undefined && !('host' in majority && majority.host === host)
  }

  /**
   * Sorts the connections by the growth of their application, then by their own, and then the newest
   * first. A steady client's calls pile up while the cluster stalls, so calls count only beyond an
   * eighth of a step.
   */
  #byGrowth(): ConnectionAccount[] {
    const eighth = this.governor.stepBytes / 8
    const units = (bytes: number, unitBytes: number): number =>
      Math.max(0, Math.floor(bytes / unitBytes))
    const ranked = [...this.#open.keys()].reverse().map((account) => ({
      account,
      application: units(growthOf(account.client.application), eighth),
      own: units(growthOf(account) - Math.min(account.callBytes, eighth), CONNECTION_BYTES.plain),
    }))
    return ranked
      .sort((a, b) => b.application - a.application || b.own - a.own)
      .map(({ account }) => account)
  }

  /** Closes the first connections, until the closed ones hold half a step together. */
  #shed(accounts: readonly ConnectionAccount[]): void {
    this.#shedBalances = this.#shedBalances.filter(({ allocatedBytes }) => allocatedBytes > 0)
    let bytes = this.governor.stepBytes / 2
    for (const balance of this.#shedBalances) bytes -= balance.allocatedBytes
    for (const account of accounts) {
      if (bytes <= 0) return
      bytes -= sizeOf(account)
      this.onDisconnected?.(account.client)
      account.balance.writeOff()
      this.#shedBalances.push(account.balance)
      // After an orderly close, the kernel would keep the queue for minutes.
      if (account.queuedBytes > 0) account.socket?.reset()
      this.#disconnect(account)
    }
  }

  #disconnect(account: ConnectionAccount): void {
    this.close(account)
    account.disconnect()
  }
}

/** Returns what the log reports on: a client's application, or its address if it has no name. */
function groupOf(client: AccountClient): Application | AccountClient {
  return client.application.name === '' ? client : client.application
}

function growthOf({ balance }: Application | ConnectionAccount): number {
  return balance.growthOf('held') + balance.drainingBytes
}

function sizeOf({ balance, queuedBytes }: ConnectionAccount): number {
  return balance.allocatedBytes + queuedBytes
}

function recharge(account: ConnectionAccount, own: OwnCharge, charge: Charge): void {
  account.reserve(charge, own.bytes)
  account.release(own.charge, own.bytes)
  own.charge = charge
}
