/**
 * The client that last granted or renewed each lease through this member. It is kept in memory and
 * not replicated, so a full picture takes every member's (`server/cluster/member-reports.ts`).
 */

import type { Clock } from '../base/ports.ts'
import type { Lease } from './lease-table.ts'

export interface LeaseClient {
  /** Empty while authentication is off. */
  readonly user: string
  readonly address: string
  /** The time since the grant or the renewal. */
  readonly ageMs: number
}

/**
 * The client that was granted a lease. A renewal may reach another member, so it does not count.
 */
export interface Grantee {
  countLease(change: 1 | -1): void
}

interface Sighting {
  user: string
  address: string
  atMs: number
  readonly grantee: Grantee | undefined
}

export class LeaseClients {
  readonly #clock: Clock
  readonly #sightings = new Map<Lease, Sighting>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Runs for every keep-alive, and allocates only for a lease's first one. */
  note(lease: Lease, user: string, address: string, grantee?: Grantee): void {
    const atMs = this.#clock.nowMs()
    const sighting = this.#sightings.get(lease)
    if (sighting === undefined) {
      this.#sightings.set(lease, { user, address, atMs, grantee })
      grantee?.countLease(1)
      return
    }
    sighting.user = user
    sighting.address = address
    sighting.atMs = atMs
  }

  get(lease: Lease): LeaseClient | undefined {
    const sighting = this.#sightings.get(lease)
    if (sighting === undefined) return undefined
    const { user, address, atMs } = sighting
    return { user, address, ageMs: this.#clock.nowMs() - atMs }
  }

  onRevoked(lease: Lease): void {
    this.#sightings.get(lease)?.grantee?.countLease(-1)
    this.#sightings.delete(lease)
  }
}
