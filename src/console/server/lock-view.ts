/**
 * Lists leases, locks and elections. A lock or an election is a queue of keys named after their
 * leases, such as `name/694d81417acd4756`. The oldest key is the holder.
 */

import type { LeaseState, LockPlace, LocksResponse } from '../api-types.ts'
import type { Key } from '../../base/key.ts'
import type { Lease } from '../../lease/lease-table.ts'
import type { Store } from '../../mvcc/store.ts'
import type { Caller } from '../../server/caller.ts'
import type { Yield, SlicedReads } from '../../server/consensus/sliced-reads.ts'
import { delay } from '../../server/turn.ts'
import type { LeaseLoop } from '../../server/upkeep/lease-loop.ts'
import type { RevisionTimes } from './key-history.ts'
import { base64 } from './prefix.ts'

/** Response limits: leases, keys per lease, queues, and entries per queue. */
const LEASES_MAX = 100
const KEYS_MAX = 10
const QUEUES_MAX = 200
const PLACES_MAX = 100
/** Keys per slice. */
const SLICE_KEYS = 1000
/** How long to wait for the leader to report the remaining TTLs. */
const LEADER_TIMEOUT_MS = 1000

export interface LockViewPorts {
  readonly store: Store
  readonly times: RevisionTimes
  readonly leaseLoop: Pick<LeaseLoop, 'list' | 'lookUp'>
  readonly hasLeader: () => boolean
  readonly reads: SlicedReads
  /** Whether the caller may read all keys of the lease. Other leases are omitted. */
  readonly mayRead: (lease: Lease) => boolean
}

export async function viewLocks(ports: LockViewPorts, caller: Caller): Promise<LocksResponse> {
  const leases = ports.leaseLoop.list().filter(ports.mayRead)
  const queues = await ports.reads.run(caller, (yieldTurn) => queuesOf(ports, leases, yieldTurn))
  const shown = leases.slice(0, LEASES_MAX)
  const tooLate = delay(LEADER_TIMEOUT_MS)
  const left = await Promise.all(shown.map((lease) => leftSeconds(ports, lease, tooLate)))
  return {
    queues: [...queues].slice(0, QUEUES_MAX).map(([name, places]) => ({
      name: base64(name),
      places: places.toSorted((a, b) => a.createRevision - b.createRevision).slice(0, PLACES_MAX),
    })),
    leases: shown.map((lease, i) => stateOf(lease, left[i] ?? null)),
    leaseCount: leases.length,
  }
}

async function queuesOf(
  { store, times }: LockViewPorts,
  leases: readonly Lease[],
  yieldTurn: Yield,
): Promise<ReadonlyMap<Key, LockPlace[]>> {
  const queues = new Map<Key, LockPlace[]>()
  let looked = 0
  for (const { id, keys } of leases) {
    const lease = id.toString(16)
    for (const key of keys.inOrder()) {
      if (++looked % SLICE_KEYS === 0) await yieldTurn()
      if (!key.endsWith(`/${lease}`)) continue
      const version = store.versionAt(key, store.currentRevision)
      if (version === undefined) continue
      const { createRevision } = version
      const name = key.slice(0, -lease.length - 1) as Key
      const time = times.timeOf(createRevision) ?? null
      const place = { key: base64(key), lease, createRevision, time }
      const places = queues.get(name)
      if (places === undefined) queues.set(name, [place])
      else places.push(place)
    }
  }
  return queues
}

/** Asks the leader, the only member that knows the remaining TTL. */
async function leftSeconds(
  { leaseLoop, hasLeader }: LockViewPorts,
  { id }: Lease,
  tooLate: Promise<void>,
): Promise<number | null> {
  if (!hasLeader()) return null
  const outcome = await Promise.race([leaseLoop.lookUp(id), tooLate])
  if (outcome === undefined || !outcome.ok || outcome.lease === undefined) return null
  return Math.ceil(outcome.remainingMs / 1000)
}

function stateOf({ id, ttl, keys }: Lease, left: number | null): LeaseState {
  return {
    id: id.toString(16),
    ttlSeconds: ttl,
    leftSeconds: left,
    keys: keys.inOrder().slice(0, KEYS_MAX).map(base64),
    keyCount: keys.size,
  }
}
