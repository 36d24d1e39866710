/**
 * The account of all the memory that clients make a member hold. It groups connections by client, and
 * disconnects the largest client when waiting cannot help. ledger.ts lists the levels.
 */

import { CountedWarnings } from '../../base/counted-warnings.ts'
import type { Clock, Logger } from '../../base/ports.ts'
import { ClientTable } from './client-table.ts'
import { Holder, type AccountClient } from './holder.ts'
import { MemoryLedger, type AccountLimits, type MemoryGauge } from './ledger.ts'

/** The memory of an idle connection. The figure without TLS is an estimate. */
const CONNECTION_BYTES = { plain: 12 * 1024, tls: 72 * 1024 }

/** Caches shrink below the first number of steps, and grow again above the second. */
const TIGHT_STEPS = { from: 3, until: 6 }
/** One collection misses the objects that die while it runs. */
const COLLECTIONS_BEFORE_DISCONNECT = 2
const STALL_MS = 10_000
const WARNING_INTERVAL_MS = 10_000

/**
 * A refused connection stays open for a moment, so that its calls get the reason. But gRPC clients
 * back off only from a connection that never worked, so all but a few are closed at once.
 */
const EXPLAINED = { count: 32, openMs: 1000, everyMs: 3000 }

export interface AccountPorts {
  readonly clock: Clock
  readonly logger: Logger
  readonly gauge?: MemoryGauge | undefined
  /** Called when caches must shrink, and when they may grow again. */
  readonly onTight?: (isTight: boolean) => void
}

export class ClientAccount {
  readonly ledger: MemoryLedger
  readonly clients: ClientTable
  /** The listeners' common limit. They set and enforce it. */
  maxConnections = Infinity
  /** Called for each connection that the account refuses or closes. */
  onDisconnected: ((client: AccountClient) => void) | undefined
  readonly #ports: AccountPorts
  readonly #warnings: CountedWarnings
  /** The open connections, with the charge for each. */
  readonly #open = new Map<Holder, number>()
  /** The recently refused connections that were left open, with the time of the refusal. */
  readonly #explained = new Map<Holder, number>()
  #isTight = false
  #isCollecting = false
  #nextCollectionMs = 0
  #failedCollections = 0

  constructor(limits: AccountLimits, ports: AccountPorts) {
    this.ledger = new MemoryLedger(limits, ports.gauge)
    this.clients = new ClientTable(ports.clock)
    this.#ports = ports
    this.#warnings = new CountedWarnings(ports.logger, ports.clock, WARNING_INTERVAL_MS)
  }

  get isTight(): boolean {
    return this.#isTight
  }

  /** Returns undefined if there is no memory even for a handshake. Pass the result to `close`. */
  open(host: string, transport: keyof typeof CONNECTION_BYTES): Holder | undefined {
    if (this.ledger.shortfallAt('last') > 0) return undefined
    const holder = new Holder(this.ledger, this.clients.enter('', host))
    holder.client.holders.add(holder)
    holder.charge(CONNECTION_BYTES[transport])
    holder.onUser = (name) => {
      holder.onUser = undefined
      if (name !== holder.client.name) this.admit(holder, name)
    }
    this.#open.set(holder, CONNECTION_BYTES[transport])
    this.ledger.connections++
    return holder
  }

  /**
   * At the limit of connections, closes the newest one of a client that has most of them, so that a
   * leak does not lock the other hosts out. Returns whether `host` may take its place.
   */
  makeRoomFor(host: string): boolean {
    const largest = this.clients.largestBy(({ holders }) => holders.size)
    if (largest === undefined || largest.host === host) return false
    const newest = [...largest.holders].at(-1)
    if (newest === undefined || largest.holders.size - 1 <= this.maxConnections / 2) return false
    this.close(newest)
    newest.disconnect()
    return true
  }

  /** Assigns a connection to its client once the name is known, and refuses it if it must. */
  admit(holder: Holder, name: string): void {
    if (!this.#open.has(holder)) return
    const { bytes, client } = holder
    client.bytes -= bytes
    this.#leaveClient(holder)
    holder.client = this.clients.enter(name, client.host)
    holder.client.holders.add(holder)
    holder.client.bytes += bytes
    if (holder.client.isModest || !holder.isLargest || this.ledger.shortfallAt('lasting') <= 0)
      return
    holder.isRefused = true
    if (this.#explained.size >= EXPLAINED.count) this.#disconnect(holder)
    else this.#explained.set(holder, this.#ports.clock.nowMs())
  }

  /** It may be called again. */
  close(holder: Holder): void {
    const bytes = this.#open.get(holder)
    if (bytes === undefined) return
    this.#open.delete(holder)
    this.ledger.connections--
    holder.charge(-bytes)
    holder.client.takeTraffic(holder)
    this.#leaveClient(holder)
  }

  /** `afterMs` is the planned time since the last tick, so a pause is not blamed on a client. */
  tick(afterMs: number): void {
    const { ledger } = this
    const largest = this.#largestClient()
    ledger.largestBytes = largest?.bytes ?? 0
    ledger.refresh()
    this.clients.tick()
    this.#closeExplained()
    this.#resizeCaches()
    this.#collectIfUseful()
    if (ledger.hasDenied && ledger.roomAbove('work') < 0) this.#disconnectStalled(afterMs)
    ledger.hasDenied = false
    if (largest === undefined || ledger.shortfallAt('lasting') <= 0) return
    this.#warnings.warn('short', 'memory is short: limiting the client that holds the most', {
      client: largest.name,
      'remote-host': largest.host,
      connections: largest.holders.size,
      bytes: largest.bytes,
    })
  }

  #leaveClient(holder: Holder): void {
    holder.client.holders.delete(holder)
    this.clients.departIfEmpty(holder.client)
  }

  #largestClient(): AccountClient | undefined {
    return this.clients.largestBy(({ bytes }) => bytes)
  }

  #closeExplained(): void {
    for (const [holder, refusedMs] of this.#explained) {
      const ms = this.#ports.clock.nowMs() - refusedMs
      if (ms >= EXPLAINED.openMs) this.#disconnect(holder)
      if (ms >= EXPLAINED.everyMs) this.#explained.delete(holder)
    }
  }

  #resizeCaches(): void {
    const { freeBytes, stepBytes } = this.ledger
    const isTight = freeBytes <= stepBytes * TIGHT_STEPS[this.#isTight ? 'until' : 'from']
    if (isTight !== this.#isTight) this.#ports.onTight?.(isTight)
    this.#isTight = isTight
  }

  #collectIfUseful(): void {
    const { ledger } = this
    const isNeeded = ledger.hasDenied || ledger.freeBytes < TIGHT_STEPS.from * ledger.stepBytes
    if (isNeeded) this.#ports.gauge?.trim?.()
    if (ledger.shortfallAt('work') > 0 || (isNeeded && ledger.mayHaveGarbage)) void this.#collect()
    else this.#failedCollections = 0
  }

  /** Collections run at most half of the time. */
  async #collect(): Promise<void> {
    const { clock, gauge } = this.#ports
    const { ledger } = this
    const startMs = clock.nowMs()
    if (this.#isCollecting || startMs < this.#nextCollectionMs) return
    this.#isCollecting = true
    await gauge?.collect()
    this.#isCollecting = false
    this.#nextCollectionMs = 2 * clock.nowMs() - startMs
    ledger.refresh()
    ledger.peakCapacityBytes = ledger.capacityBytes
    this.#failedCollections = ledger.shortfallAt('work') > 0 ? this.#failedCollections + 1 : 0
    if (this.#failedCollections < COLLECTIONS_BEFORE_DISCONNECT) return
    this.#failedCollections = 0
    this.#shed(this.#largestClient()?.holders ?? [])
  }

  #disconnectStalled(afterMs: number): void {
    const stalled: Holder[] = []
    for (const holder of this.#open.keys()) {
      if (holder.holdsWork && ++holder.stalledTicks * afterMs >= STALL_MS) stalled.push(holder)
    }
    this.#shed(stalled)
    // The others get more time, because the gauge shows the effect only after a collection.
    for (const holder of stalled) holder.stalledTicks *= 0.9
  }

  /** Closes connections that hold half a step together: the largest first, and then the newest. */
  #shed(holders: Iterable<Holder>): void {
    let bytes = this.ledger.stepBytes / 2
    for (const holder of [...holders].reverse().sort((a, b) => b.bytes - a.bytes)) {
      if (bytes <= 0) return
      bytes -= holder.bytes
      this.#disconnect(holder)
    }
  }

  #disconnect(holder: Holder): void {
    if (!this.#open.has(holder)) return
    this.onDisconnected?.(holder.client)
    this.close(holder)
    holder.disconnect()
  }
}
