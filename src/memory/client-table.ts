/** The clients that a member knows, by name and address: those that hold memory, and some that have left. */

import type { Clock } from '../base/ports.ts'
import { AccountClient, Application } from './account-client.ts'
import type { Balance } from './ledger.ts'

/** A script may connect for each call, and still leak leases or keep a member busy. */
export const DEPARTED_MAX = 1000
/** Rates cover the current period and the one before it. */
export const PERIOD_MS = 5000

export class ClientTable {
  readonly #clock: Clock
  readonly #total: Balance
  readonly #applications = new Map<string, Application>()
  readonly #present = new Map<string, AccountClient>()
  /** Oldest first. */
  readonly #departed = new Map<string, AccountClient>()
  #startMs: { readonly previous: number; readonly current: number }

  constructor(clock: Clock, total: Balance) {
    this.#clock = clock
    this.#total = total
    this.#startMs = { previous: clock.nowMs(), current: clock.nowMs() }
  }

  /** The time that the recent traffic covers. */
  get recentMs(): number {
    return Math.max(1000, this.#clock.nowMs() - this.#startMs.previous)
  }

  /** Returns the client for a new connection. */
  enter(name: string, host: string): AccountClient {
    const key = keyOf(name, host)
    const application = this.#applications.get(name) ?? new Application(name, this.#total)
    const client =
      this.#present.get(key) ?? this.#departed.get(key) ?? new AccountClient(application, host)
    if (client.application !== application) client.balance.moveTo(application.balance)
    client.application = application
    this.#applications.set(name, application)
    this.#departed.delete(key)
    this.#present.set(key, client)
    return client
  }

  /** A client stays present while its abandoned calls hold memory, so reconnecting gains it nothing. */
  departIfEmpty(client: AccountClient): void {
    const { application, host, connections, balance } = client
    if (connections.size > 0 || balance.allocatedBytes > 0) return
    const key = keyOf(application.name, host)
    this.#present.delete(key)
    if (!isWorthListing(client)) return
    this.#departed.set(key, client)
    if (this.#departed.size <= DEPARTED_MAX) return
    const [smallest] = [...this.#departed].reduce((a, b) => (b[1].leases < a[1].leases ? b : a))
    this.#departed.delete(smallest)
  }

  /** Returns the client, or else the named application, that has more than `count` connections. */
  withConnectionsAbove(count: number): AccountClient | Application | undefined {
    for (const application of this.#applications.values()) {
      if (application.connections.size <= count) continue
      for (const { client } of application.connections) {
        if (client.connections.size > count) return client
      }
      if (application.name !== '') return application
    }
    return undefined
  }

  /** Returns all clients, with their traffic up to now. */
  list(): AccountClient[] {
    for (const client of this.#present.values()) {
      for (const connection of client.connections) client.takeTraffic(connection)
      this.departIfEmpty(client)
    }
    for (const [key, client] of this.#departed) {
      if (!isWorthListing(client)) this.#departed.delete(key)
    }
    return [...this.#present.values(), ...this.#departed.values()]
  }

  tick(): void {
    const nowMs = this.#clock.nowMs()
    if (nowMs - this.#startMs.current < PERIOD_MS) return
    this.#startMs = { previous: this.#startMs.current, current: nowMs }
    for (const client of this.list()) {
      client.previous = client.current
      client.current = { calls: 0, bytes: 0 }
    }
    for (const [name, { balance }] of this.#applications) {
      if (balance.isEmpty) this.#applications.delete(name)
    }
    this.#total.assertSums()
  }
}

function isWorthListing(client: AccountClient): boolean {
  return client.leases > 0 || client.recentCalls > 0
}

function keyOf(name: string, host: string): string {
  return `${host} ${name}`
}
