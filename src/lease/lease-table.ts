/**
 * The leases as replicated state: their TTLs and their attached keys. After the same entries, every
 * member has the same table; it never reads a clock. The leader decides when a lease expires
 * (`lessor.ts`), and the table removes it only when an entry says so.
 *
 * Invariant: every key in a lease's set maps to that lease. Keys deleted by a sweep are forgotten
 * gradually; until then they map to a lease whose set no longer contains them.
 */

import { assert } from '../base/assert.ts'
import type { KeyRange } from '../base/key-range.ts'
import type { Key } from '../base/key.ts'
import { SpreadMap } from '../base/spread-map.ts'
import { LeaseKeys } from './lease-keys.ts'

/** The largest TTL in seconds that may be granted, as in etcd. */
export const LEASE_TTL_MAX = 9_000_000_000

export interface Lease {
  readonly id: bigint
  /** The granted TTL, in seconds. */
  readonly ttl: number
  /** The index of the granting entry. It distinguishes leases that reuse an id. */
  readonly grantIndex: number
  /** Seconds left at the last lease checkpoint; 0 if there was none since the last renewal. */
  readonly remainingTtl: number
  /** Set by a restore that may have lost keys of this lease. It then only runs out. */
  readonly isUnrenewable?: true | undefined
  readonly keys: Pick<LeaseKeys, 'size' | 'inOrder'>
}

/** A lease as a state checkpoint stores it. Its keys are recovered from the store. */
export type LeaseState = Omit<Lease, 'keys'>

/** Notified right after every change. */
export interface LeaseObserver {
  onGranted(lease: Lease): void
  /** The lease has already been removed from the table. */
  onRevoked(lease: Lease): void
  onCheckpointed(lease: Lease): void
}

export type GrantResult =
  | { readonly ok: true; readonly lease: Lease }
  | { readonly ok: false; readonly error: 'lease-exists' | 'lease-ttl-too-large' }

class Entry implements Lease {
  readonly id: bigint
  readonly ttl: number
  readonly grantIndex: number
  readonly isUnrenewable: true | undefined
  readonly keys: LeaseKeys
  remainingTtl: number

  constructor({ id, ttl, grantIndex, remainingTtl, isUnrenewable }: LeaseState) {
    this.id = id
    this.ttl = ttl
    this.grantIndex = grantIndex
    this.isUnrenewable = isUnrenewable
    this.keys = new LeaseKeys()
    this.remainingTtl = remainingTtl
  }
}

export class LeaseTable {
  /** In grant order. */
  readonly #leases: Map<bigint, Entry>
  readonly #leaseOfKey: SpreadMap<Entry>
  #keyBytes = 0
  #observer: LeaseObserver | undefined

  /** Takes a checkpoint's leases, and each live key's lease as recorded in the store. */
  constructor(
    leases: readonly LeaseState[] = [],
    attachments: Iterable<readonly [Key, bigint]> = [],
  ) {
    this.#leases = new Map()
    this.#leaseOfKey = new SpreadMap()
    this.#observer = undefined
    for (const state of leases) this.#leases.set(state.id, new Entry(state))
    for (const [key, id] of attachments) this.setLease(key, id)
  }

  /**
   * Replaces the leases; the arguments are as for the constructor. A lease with the same id and
   * grant index keeps its object, so calls that wait for it keep waiting. Once the table is
   * complete, the observer is notified of removed leases, then new ones, then changed remaining
   * TTLs.
   */
  adopt(leases: readonly LeaseState[], attachments: Iterable<readonly [Key, bigint]>): void {
    const before = new Map(this.#leases)
    const granted: Lease[] = []
    const checkpointed: Lease[] = []
    this.#leases.clear()
    this.#leaseOfKey.clear()
    this.#keyBytes = 0
    for (const state of leases) {
      const known = before.get(state.id)
      const isKept = known?.grantIndex === state.grantIndex
      const lease = isKept ? known : new Entry(state)
      this.#leases.set(state.id, lease)
      if (!isKept) granted.push(lease)
      else if (lease.remainingTtl !== state.remainingTtl) checkpointed.push(lease)
      lease.remainingTtl = state.remainingTtl
    }
    for (const lease of before.values()) lease.keys.clear()
    for (const [key, id] of attachments) this.setLease(key, id)
    for (const lease of before.values()) {
      if (this.#leases.get(lease.id) !== lease) this.#observer?.onRevoked(lease)
    }
    for (const lease of granted) this.#observer?.onGranted(lease)
    for (const lease of checkpointed) this.#observer?.onCheckpointed(lease)
  }

  /** Sets the only observer. */
  observe(observer: LeaseObserver): void {
    assert(this.#observer === undefined, 'the leases have one observer')
    this.#observer = observer
  }

  get size(): number {
    return this.#leases.size
  }

  /** The number of keys that have a lease. */
  get keyCount(): number {
    return this.#leaseOfKey.size
  }

  /** The total length of those keys. */
  get keyBytes(): number {
    return this.#keyBytes
  }

  get(id: bigint): Lease | undefined {
    return this.#leases.get(id)
  }

  has(id: bigint): boolean {
    return this.#leases.has(id)
  }

  /** In grant order. */
  all(): IterableIterator<Lease> {
    return this.#leases.values()
  }

  /** Stores `ttl` as given, because the minimum was applied before the proposal. */
  grant(id: bigint, ttl: number, grantIndex: number): GrantResult {
    assert(id !== 0n, 'a lease has an id')
    if (ttl > LEASE_TTL_MAX) return { ok: false, error: 'lease-ttl-too-large' }
    if (this.#leases.has(id)) return { ok: false, error: 'lease-exists' }
    const lease = new Entry({ id, ttl, grantIndex, remainingTtl: 0 })
    this.#leases.set(id, lease)
    this.#observer?.onGranted(lease)
    return { ok: true, lease }
  }

  /** Removes the lease. Its keys must already be deleted: see `keysOf`. */
  revoke(id: bigint): void {
    const lease = this.#leases.get(id)
    assert(lease !== undefined, 'only a lease that exists is revoked')
    assert(lease.keys.size === 0, 'a lease is revoked only after its keys are deleted', {
      keys: lease.keys.size,
    })
    this.#leases.delete(id)
    this.#observer?.onRevoked(lease)
  }

  /** Like `revoke`, for a lease whose keys a sweep deletes. Call `forget` for each key later. */
  revokeSwept(id: bigint): void {
    const lease = this.#leases.get(id)
    assert(lease !== undefined, 'only a lease that exists is revoked')
    lease.keys.clear()
    this.revoke(id)
  }

  /** Cleans up after a key that a sweep deleted. A lease attached since then is kept. */
  forget(key: Key): void {
    this.#find(key)
  }

  /** Records the remaining TTL; 0 means the full TTL. */
  checkpoint(id: bigint, remainingTtl: number): void {
    const lease = this.#leases.get(id)
    assert(lease !== undefined, 'only a lease that exists has a checkpoint')
    lease.remainingTtl = remainingTtl
    this.#observer?.onCheckpointed(lease)
  }

  /**
   * Attaches the key to a lease, and detaches it from its previous one. Pass 0n after a delete or a
   * put without a lease.
   */
  setLease(key: Key, id: bigint): void {
    if (id === 0n && this.#leaseOfKey.size === 0) return
    const before = this.#find(key)
    if (before !== undefined) {
      if (before.id === id) return
      before.keys.delete(key)
    }
    if (id === 0n) {
      if (before !== undefined) this.#detach(key)
      return
    }
    const lease = this.#leases.get(id)
    if (lease === undefined) assert(false, 'a key is attached to an existing lease', { lease: id })
    lease.keys.add(key)
    this.#leaseOfKey.set(key, lease)
    if (before === undefined) this.#keyBytes += key.length
  }

  /** Detaches the keys of a range that a sweep deletes. Call `forget` for each key later. */
  detachRange(range: KeyRange): void {
    if (this.#leaseOfKey.size === 0) return
    for (const lease of this.#leases.values()) lease.keys.deleteRange(range)
  }

  /** 0n when the key has none. */
  leaseOf(key: Key): bigint {
    return this.#find(key)?.id ?? 0n
  }

  /** Yields every attached key with its lease id. The table may change during iteration. */
  *attachments(): Generator<readonly [Key, bigint]> {
    for (const [key, { id, keys }] of this.#leaseOfKey) if (keys.has(key)) yield [key, id]
  }

  /** Returns the lease's keys in byte order, the order in which they are deleted. */
  keysOf(lease: Lease): Key[] {
    return lease.keys.inOrder()
  }

  /** Returns plain data for a checkpoint. Later changes do not affect it. */
  state(): LeaseState[] {
    return Array.from(
      this.#leases.values(),
      ({ id, ttl, grantIndex, remainingTtl, isUnrenewable }) => ({
        id,
        ttl,
        grantIndex,
        remainingTtl,
        ...(isUnrenewable && { isUnrenewable }),
      }),
    )
  }

  #find(key: Key): Entry | undefined {
    const lease = this.#leaseOfKey.get(key)
    if (lease === undefined || lease.keys.has(key)) return lease
    lease.keys.purge(key)
    this.#detach(key)
    return undefined
  }

  #detach(key: Key): void {
    this.#leaseOfKey.delete(key)
    this.#keyBytes -= key.length
  }
}
