/** Follows the leases and users of a cluster from a snapshot through the log. */

import type { AuthState } from '../../auth/auth-state.ts'
import { UNKNOWN_LEASE_TTL } from '../../client/lease-queries.ts'
import { authRecords, readAuth, roleRecord, userRecord } from '../../server/etcd-files/etcd-auth.ts'
import type { EtcdState } from '../../server/etcd-files/etcd-state.ts'
import type { LeasesEntry, UsersEntry } from './log-format.ts'

export class Ledger {
  auth: AuthState
  /** Includes ended leases: the source reports an end before the watch deletes the keys. */
  readonly #ttls: Map<bigint, number>
  readonly #live: Set<bigint>
  #timeMs: number

  constructor({ auth, leases }: EtcdState, timeMs: number) {
    this.auth = auth
    this.#ttls = new Map(leases.map(({ id, ttl }) => [id, ttl]))
    this.#live = new Set(this.#ttls.keys())
    this.#timeMs = timeMs
  }

  apply(entry: LeasesEntry | UsersEntry): void {
    // It is older than the snapshot, or comes from a second writer.
    if (entry.time < this.#timeMs) return this.learnTtls(entry)
    this.#timeMs = entry.time
    if (entry.type === 'users') {
      this.auth = authOf(entry)
      return
    }
    if (entry.ended === 'others') this.#live.clear()
    for (const [id, ttl] of entry.granted) {
      this.#ttls.set(id, ttl)
      this.#live.add(id)
    }
    if (entry.ended !== 'others') for (const id of entry.ended) this.#live.delete(id)
  }

  /** Takes only the unknown TTLs from an entry of another time. */
  learnTtls(entry: LeasesEntry | UsersEntry): void {
    if (entry.type === 'users') return
    for (const [id, ttl] of entry.granted) if (!this.#ttls.has(id)) this.#ttls.set(id, ttl)
  }

  knowsTtl(id: bigint): boolean {
    return this.#ttls.has(id)
  }

  /** Returns the live leases and those `inUse` by keys, by id, each with its whole TTL. */
  leases(inUse: Iterable<bigint>): EtcdState['leases'] {
    return [...new Set([...this.#live, ...inUse])]
      .toSorted((a, b) => (a < b ? -1 : 1))
      .map((id) => ({ id, ttl: this.#ttls.get(id) ?? UNKNOWN_LEASE_TTL, remainingTtl: 0 }))
  }
}

export function usersEntry({
  enabled,
  revision,
  users,
  roles,
}: AuthState): Omit<UsersEntry, 'time'> {
  return {
    type: 'users',
    enabled,
    revision,
    users: users.map((user) => userRecord(user).value),
    roles: roles.map((role) => roleRecord(role).value),
  }
}

function authOf({ enabled, revision, users, roles }: UsersEntry): AuthState {
  const recordOf = (value: Uint8Array) => ({ key: value, value })
  const settings = authRecords({ enabled, revision, users: [], roles: [] })
  return readAuth(settings, users.map(recordOf), roles.map(recordOf))
}
