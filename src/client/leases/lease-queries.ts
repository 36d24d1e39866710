/** Asks a cluster about its leases, of which a watch carries only the ids. */

import type { EtcdClient } from '../etcd-client.ts'

/** The TTL in seconds for a lease that had ended before its TTL could be asked for. */
export const UNKNOWN_LEASE_TTL = 60

const CALLS_AT_ONCE = 32

/** Includes leases without keys. A member that lags may omit new leases and list ended ones. */
export async function listLeases(client: EtcdClient): Promise<readonly bigint[]> {
  return (await client.lease.leaseLeases({})).leases.map(({ id }) => id)
}

/**
 * Returns the granted TTL in seconds of each lease that still exists. That includes an overdue
 * lease, which has a negative TTL but keeps its keys until it is revoked.
 */
export async function grantedTtls(
  client: EtcdClient,
  ids: Iterable<bigint>,
): Promise<ReadonlyMap<bigint, number>> {
  const ttls = new Map<bigint, number>()
  await askAboutEach(ids, async (id) => {
    const { grantedTtl } = await client.lease.leaseTimeToLive({ id })
    if (grantedTtl > 0) ttls.set(id, grantedTtl)
  })
  return ttls
}

/**
 * Returns the longest TTL of a lock or an election in seconds, or 0. Such a key ends with its
 * lease's ID. Other leases may last for hours, as those of Kubernetes's events do.
 */
export async function longestLockTtl(client: EtcdClient): Promise<number> {
  let longest = 0
  await askAboutEach(await listLeases(client), async (id) => {
    const { grantedTtl, keys } = await client.lease.leaseTimeToLive({ id, keys: true })
    if (keys.some((key) => key.endsWith(`/${id.toString(16)}`)))
      longest = Math.max(longest, grantedTtl)
  })
  return longest
}

async function askAboutEach(
  ids: Iterable<bigint>,
  askAbout: (id: bigint) => Promise<void>,
): Promise<void> {
  const pending = [...ids]
  const ask = async (): Promise<void> => {
    for (let id = pending.pop(); id !== undefined; id = pending.pop()) await askAbout(id)
  }
  try {
    await Promise.all(Array.from({ length: CALLS_AT_ONCE }, ask))
  } finally {
    // After a failure, the other loops stop too.
    pending.length = 0
  }
}
