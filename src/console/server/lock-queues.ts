/**
 * Finds locks and elections. Each is a queue of keys named after their leases, such as
 * `name/694d81417acd4756`. As for the clients, every key below `name/` counts, with or without a
 * lease, and the oldest one is the holder.
 */

import { prefixRange } from '../../base/key-range.ts'
import type { KeySet } from '../../base/key-set.ts'
import type { Key } from '../../base/key.ts'
import type { Lease } from '../../lease/lease-table.ts'
import type { KeyVersion, Store } from '../../mvcc/store.ts'
import type { Yield } from '../../server/reads/sliced-reads.ts'

/** Keys per slice. */
const SLICE_KEYS = 1000
/** A folder with more keys than this is searched no further for ones without a lease. */
const SCANNED_MAX = 2000

/** Returns each queue's keys that are named after their leases, if all of the queue is readable. */
export async function findQueues(
  leases: readonly Lease[],
  readable: KeySet,
  yieldTurn: Yield,
): Promise<ReadonlyMap<Key, readonly Key[]>> {
  const queues = new Map<Key, Key[]>()
  let looked = 0
  for (const { id, keys } of leases) {
    const suffixes = leaseNames(id).map((name) => `/${name}`)
    for (const key of keys.inOrder()) {
      if (++looked % SLICE_KEYS === 0) await yieldTurn()
      const suffix = suffixes.find((one) => key.endsWith(one))
      if (suffix === undefined) continue
      const name = key.slice(0, -suffix.length) as Key
      const known = queues.get(name)
      if (known !== undefined) known.push(key)
      else if (readable.holds(prefixRange(`${name}/` as Key))) queues.set(name, [key])
    }
  }
  return queues
}

/** Returns all keys of a queue, oldest first. */
export function placesOf(store: Store, name: Key, leased: readonly Key[]): KeyVersion[] {
  const revision = store.currentRevision
  const scanned = keysAt(store, name, revision)
  const last = scanned.length === SCANNED_MAX ? scanned.at(-1)?.key : undefined
  const rest = last === undefined ? [] : leased.filter((key) => key > last)
  return [...scanned, ...rest.flatMap((key) => store.versionAt(key, revision) ?? [])].toSorted(
    (a, b) => a.createRevision - b.createRevision,
  )
}

/**
 * Returns the revision at which the holder's last predecessor left. If that may have been
 * compacted, it returns the oldest revision that is left, with `isExact` false.
 */
export function turnOf(
  store: Store,
  name: Key,
  { createRevision }: KeyVersion,
): { readonly revision: number; readonly isExact: boolean } {
  const isAhead = (version: KeyVersion | undefined): boolean =>
    version !== undefined && version.createRevision < createRevision
  let low = Math.max(createRevision, store.compactedRevision)
  const ahead = keysAt(store, name, low).filter(isAhead)
  if (ahead.length === 0) return { revision: low, isExact: low === createRevision }
  let high = store.currentRevision
  while (high - low > 1) {
    const middle = Math.floor((low + high) / 2)
    if (ahead.some(({ key }) => isAhead(store.versionAt(key, middle)))) low = middle
    else high = middle
  }
  return { revision: high, isExact: true }
}

function keysAt(store: Store, name: Key, revision: number): KeyVersion[] {
  return store.versionsAt(`${name}/` as Key, `${name}0` as Key, revision, SCANNED_MAX)
}

/** Go writes the ID in hex, and npm's etcd3 in decimal. */
function leaseNames(id: bigint): string[] {
  return [id.toString(16), id.toString()]
}
