/** The two groups to which a connection belongs. */

import { LEASE_BYTES } from './budget.ts'
import { Balance } from './ledger.ts'

/** A connection, as its groups see it. */
export interface GroupedConnection {
  readonly client: AccountClient
  readonly counts: { readonly watches: number }
  /** Its traffic since its client last took it. */
  readonly traffic: { calls: number; bytes: number }
}

/** The clients of one user or certificate name. Those without a name have the empty one. */
export class Application {
  readonly name: string
  readonly balance: Balance
  /** Its open connections, oldest first. */
  readonly connections = new Set<GroupedConnection>()

  constructor(name: string, total: Balance) {
    this.name = name
    this.balance = new Balance(total)
  }
}

/** An application's instances at one address. */
export class AccountClient {
  application: Application
  readonly host: string
  readonly balance: Balance
  /** Its open connections, oldest first. */
  readonly connections = new Set<GroupedConnection>()
  /** Its traffic in the current period, and in the one before. */
  current = { calls: 0, bytes: 0 }
  previous = { calls: 0, bytes: 0 }

  constructor(application: Application, host: string) {
    this.application = application
    this.host = host
    this.balance = new Balance(application.balance)
  }

  /** The existing leases that it was granted through this member. */
  get leases(): number {
    return this.balance.bytesOf('leases') / LEASE_BYTES
  }

  get recentCalls(): number {
    return this.current.calls + this.previous.calls
  }

  get recentBytes(): number {
    return this.current.bytes + this.previous.bytes
  }

  countLease(change: 1 | -1): void {
    if (change > 0) this.balance.reserve('leases', LEASE_BYTES)
    else this.balance.release('leases', LEASE_BYTES)
  }

  /** A connection counts its own traffic, because its first call comes before its user is known. */
  takeTraffic({ traffic }: GroupedConnection): void {
    this.current.calls += traffic.calls
    this.current.bytes += traffic.bytes
    traffic.calls = traffic.bytes = 0
  }
}
