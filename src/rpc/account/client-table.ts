/** The clients that the account knows: those that hold memory, and some that have disconnected. */

import type { Clock } from '../../base/ports.ts'
import { AccountClient } from './holder.ts'

/** A script may connect for each call, and still leak leases or keep a member busy. */
export const DEPARTED_MAX = 1000
/** Rates cover the current period and the one before it. */
export const PERIOD_MS = 5000

export class ClientTable {
  readonly #clock: Clock
  readonly #present = new Map<string, AccountClient>()
  /** Oldest first. */
  readonly #departed = new Map<string, AccountClient>()
  #startMs: { readonly previous: number; readonly current: number }

  constructor(clock: Clock) {
    this.#clock = clock
    this.#startMs = { previous: clock.nowMs(), current: clock.nowMs() }
  }

  /** The time that the recent traffic covers. */
  get recentMs(): number {
    return Math.max(1000, this.#clock.nowMs() - this.#startMs.previous)
  }

  /** Returns the client for a new connection. */
  enter(name: string, host: string): AccountClient {
    const key = keyOf({ name, host })
    const client =
      this.#present.get(key) ?? this.#departed.get(key) ?? new AccountClient(name, host)
    this.#departed.delete(key)
    this.#present.set(key, client)
    return client
  }

  /** A client stays present while its abandoned calls hold memory, so reconnecting gains it nothing. */
  departIfEmpty(client: AccountClient): void {
    if (client.holders.size > 0 || client.bytes !== 0) return
    this.#present.delete(keyOf(client))
    if (!isWorthListing(client)) return
    this.#departed.set(keyOf(client), client)
    if (this.#departed.size <= DEPARTED_MAX) return
    const smallest = [...this.#departed.values()].reduce((a, b) => (b.leases < a.leases ? b : a))
    this.#departed.delete(keyOf(smallest))
  }

  largestBy(sizeOf: (client: AccountClient) => number): AccountClient | undefined {
    let largest: AccountClient | undefined
    for (const client of this.#present.values()) {
      this.departIfEmpty(client)
      if (largest === undefined || sizeOf(client) >= sizeOf(largest)) largest = client
    }
    return largest
  }

  /** Returns all clients, with their traffic up to now. */
  list(): AccountClient[] {
    for (const client of this.#present.values()) {
      for (const holder of client.holders) client.takeTraffic(holder)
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
  }
}

function isWorthListing({ leases, recentCalls }: AccountClient): boolean {
  return leases > 0 || recentCalls > 0
}

function keyOf({ name, host }: Pick<AccountClient, 'name' | 'host'>): string {
  return `${host} ${name}`
}
