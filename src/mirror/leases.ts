/** Recreates the source's leases on the target at the cutover, when their clients move over. */

import type { Key } from '../base/key.ts'
import {
  decodeLeaseLeasesResponse,
  decodeLeaseTimeToLiveResponse,
  encodeLeaseGrantRequest,
  encodeLeaseKeepAliveRequest,
  encodeLeaseLeasesRequest,
  encodeLeaseTimeToLiveRequest,
  LeaseService,
} from '../codec/etcdserverpb.ts'
import { STATUS } from '../rpc/status.ts'
import { CallError } from '../client/client-call.ts'
import type { Cluster } from './cluster.ts'
import type { Target } from './target-writer.ts'

const CALLS_AT_ONCE = 32

export interface LeaseParts {
  readonly source: Cluster
  readonly to: Cluster
  readonly target: Target
}

/**
 * Grants each lease with the same id and its full TTL, attaches the target keys in `leaseOfKey`,
 * and returns the number of leases. `all` includes leases without keys. If a key's lease has
 * expired, the source has deleted that key, so this attaches nothing and returns undefined.
 */
export async function carryLeases(
  { source, to, target }: LeaseParts,
  leaseOfKey: ReadonlyMap<Key, bigint>,
  all: boolean,
): Promise<number | undefined> {
  const ids = new Set(leaseOfKey.values())
  if (all) for (const id of await listLeases(source)) ids.add(id)
  const alive = new Set<bigint>()
  const waiting = [...ids]
  const carry = async (): Promise<void> => {
    for (let id = waiting.pop(); id !== undefined; id = waiting.pop()) {
      if (await carryLease(source, to, id)) alive.add(id)
    }
  }
  await Promise.all(Array.from({ length: CALLS_AT_ONCE }, carry))
  if ([...leaseOfKey.values()].some((id) => !alive.has(id))) return undefined
  await target.attach(leaseOfKey)
  return alive.size
}

async function listLeases(cluster: Cluster): Promise<readonly bigint[]> {
  const answer = await cluster.call(LeaseService.leaseLeases.path, encodeLeaseLeasesRequest({}))
  return decodeLeaseLeasesResponse(answer).leases.map(({ id }) => id)
}

/** Returns false if the lease has expired in the meantime. */
async function carryLease(source: Cluster, to: Cluster, id: bigint): Promise<boolean> {
  const { leaseTimeToLive, leaseGrant } = LeaseService
  const answer = await source.call(leaseTimeToLive.path, encodeLeaseTimeToLiveRequest({ id }))
  const { grantedTtl } = decodeLeaseTimeToLiveResponse(answer)
  // An overdue lease has a negative TTL too, but keeps its keys until etcd revokes it.
  if (grantedTtl === 0) return false
  try {
    await to.call(leaseGrant.path, encodeLeaseGrantRequest({ id, ttl: grantedTtl }))
  } catch (error) {
    if (!(error instanceof CallError) || error.code !== STATUS.FAILED_PRECONDITION) throw error
    // The lease already exists, from a restored snapshot or an interrupted import.
    await renewLease(to, id)
  }
  return true
}

/** Resets the TTL, since part of it may have elapsed and the clients need time to move. */
async function renewLease(to: Cluster, id: bigint): Promise<void> {
  const call = await to.open(LeaseService.leaseKeepAlive.path)
  call.send(encodeLeaseKeepAliveRequest({ id }))
  call.end()
  for await (const _answer of call.answers()) continue
}
