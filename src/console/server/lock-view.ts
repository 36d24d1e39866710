/** Lists locks and elections with their holders and waiters, and the leases. */

import type { LockPlace, LockQueue, LocksResponse } from '../api-types.ts'
import type { Key } from '../../base/key.ts'
import type { Lease } from '../../lease/lease-table.ts'
import { leaseOf, valueOf } from '../../mvcc/kv.ts'
import type { KeyVersion } from '../../mvcc/store.ts'
import type { Caller } from '../../server/caller.ts'
import type { Yield } from '../../server/reads/sliced-reads.ts'
import type { MemberView } from '../../server/member-view.ts'
import { CaselessFinder } from './caseless-finder.ts'
import type { ConsoleRequest } from './console-request.ts'
import { describeLeases, maySeeLease } from './lease-view.ts'
import { findQueues, placesOf, turnOf } from './lock-queues.ts'
import { ResponseRoom } from './response-room.ts'
import { secretMark } from './secret-mark.ts'

/** Response limits: leases, queues, places per queue, leases of places, and bytes per value. */
const LEASES_MAX = 100
const QUEUES_MAX = 200
const PLACES_MAX = 100
const DESCRIBED_MAX = 400
const VALUE_BYTES = 200
const SLICE_KEYS = 1000

type QueueFilter = (keys: readonly Key[]) => boolean
type FoundPlace = Omit<LockPlace, 'leaseState'> & { readonly visibleLease: Lease | undefined }
type FoundQueue = Omit<LockQueue, 'places'> & { readonly places: readonly FoundPlace[] }

export async function viewLocks(
  view: MemberView,
  request: ConsoleRequest,
  caller: Caller,
  isWanted: QueueFilter = () => true,
): Promise<LocksResponse> {
  const all = view.leaseLoop.list()
  const room = new ResponseRoom(caller)
  const { queues, queueCount } = await view.reads.run(caller, (yieldTurn) =>
    readQueues(view, all, request, caller, isWanted, yieldTurn, room),
  )
  const text = request.key('text')
  const matching =
    text === ''
      ? all
      : await view.reads.run(caller, (yieldTurn) => leasesWith(text, all, yieldTurn))
  const visible = matching.filter((lease) => maySeeLease(view, lease, caller))
  const listed = request.flag('withoutLeases') ? [] : visible.slice(0, LEASES_MAX)
  const holdersFirst = [
    ...queues.flatMap(({ places }) => places.slice(0, 1)),
    ...queues.flatMap(({ places }) => places.slice(1)),
  ].flatMap(({ visibleLease }) => visibleLease ?? [])
  const described = new Set([...listed, ...holdersFirst.slice(0, DESCRIBED_MAX)])
  const states = await describeLeases(view, [...described], caller, room)
  // Each place repeats the keys of its lease.
  for (const lease of holdersFirst)
    for (const { length } of states.get(lease)?.keys ?? []) room.take(length)
  return {
    queues: queues.map((queue) => ({
      ...queue,
      places: queue.places.map(({ visibleLease, ...place }) => ({
        ...place,
        leaseState: (visibleLease && states.get(visibleLease)) ?? null,
      })),
    })),
    queueCount,
    leases: listed.flatMap((lease) => states.get(lease) ?? []),
    leaseCount: visible.length,
  }
}

/** Returns the leases that have the text in their ID, which is in hex, or in one of their keys. */
async function leasesWith(text: Key, leases: readonly Lease[], yieldTurn: Yield): Promise<Lease[]> {
  const finder = new CaselessFinder(text)
  const found: Lease[] = []
  let looked = 0
  for (const lease of leases) {
    for (const name of [lease.id.toString(16) as Key, ...lease.keys.inOrder()]) {
      if (++looked % SLICE_KEYS === 0) await yieldTurn()
      if (finder.indexIn(name) === -1) continue
      found.push(lease)
      break
    }
  }
  return found
}

/** Returns the longest queues whose names contain the request's `text`. */
async function readQueues(
  view: MemberView,
  leases: readonly Lease[],
  request: ConsoleRequest,
  caller: Caller,
  isWanted: QueueFilter,
  yieldTurn: Yield,
  room: ResponseRoom,
): Promise<{ readonly queues: readonly FoundQueue[]; readonly queueCount: number }> {
  const text = new CaselessFinder(request.key('text'))
  const found = await findQueues(leases, view.access.readableKeys(caller), yieldTurn)
  const matching = [...found].filter(([name, keys]) => text.indexIn(name) !== -1 && isWanted(keys))
  const longest = matching
    .toSorted(([a, aKeys], [b, bKeys]) => bKeys.length - aKeys.length || (a < b ? -1 : 1))
    .slice(0, request.limit('limit', QUEUES_MAX, QUEUES_MAX))
  const queues: FoundQueue[] = []
  for (const [name, keys] of longest) {
    await yieldTurn()
    const queue = queueOf(view, name, keys, caller, room)
    if (queue !== undefined) queues.push(queue)
  }
  // Keys without a lease have made some queues longer.
  return {
    queues: queues.toSorted((a, b) => b.placeCount - a.placeCount),
    queueCount: matching.length - longest.length + queues.length,
  }
}

function queueOf(
  view: MemberView,
  name: Key,
  leased: readonly Key[],
  caller: Caller,
  room: ResponseRoom,
): FoundQueue | undefined {
  const { store, stamps } = view.applier
  const places = placesOf(store, name, leased)
  const [holder] = places
  if (holder === undefined) return undefined
  const turn = turnOf(store, name, holder)
  return {
    name: room.base64(name),
    heldTime: stamps.get(turn.revision)?.timeMs ?? null,
    // An entry from version 0.2.0 has no time of its own, only a later one's.
    isHeldLonger: !turn.isExact || stamps.timeOf(turn.revision) === undefined,
    places: places.slice(0, PLACES_MAX).map((place) => placeOf(view, place, caller, room)),
    placeCount: places.length,
  }
}

function placeOf(
  view: MemberView,
  version: KeyVersion,
  caller: Caller,
  room: ResponseRoom,
): FoundPlace {
  const { store, stamps, leases } = view.applier
  const { key, createRevision, modRevision } = version
  const record = store.recordOnce(modRevision)
  const lease = leases.get(leaseOf(record))
  return {
    key: room.base64(key),
    value: room.base64(valueOf(record).subarray(0, VALUE_BYTES)),
    ...secretMark(valueOf(record), 0, VALUE_BYTES),
    lease: lease?.id.toString(16) ?? '',
    createRevision,
    time: stamps.timeOf(createRevision) ?? null,
    user: stamps.userOf(createRevision),
    visibleLease: lease && maySeeLease(view, lease, caller) ? lease : undefined,
  }
}
