/** Asks a cluster about its leases, of which a watch carries only the ids. */

import type { EtcdClient } from './etcd-client.ts'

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
  const pending = [...ids]
  const ask = async (): Promise<void> => {
    for (let id = pending.pop(); id !== undefined; id = pending.pop()) {
      const { grantedTtl } = await client.lease.leaseTimeToLive({ id })
      if (grantedTtl > 0) ttls.set(id, grantedTtl)
    }
  }
  try {
    await Promise.all(Array.from({ length: CALLS_AT_ONCE }, ask))
  } finally {
    // After a failure, the other loops stop too.
    pending.length = 0
  }
  return ttls
}
