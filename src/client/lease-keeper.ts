/** Keeps a lease alive that another client has granted, across failures of members. */

import { setTimeout as elapse } from 'node:timers/promises'
import type { LeaseKeepAliveResponse } from '../codec/etcdserverpb.ts'
import type { EtcdClient } from './etcd-client.ts'
import { LeaseRenewals } from './lease-renewals.ts'
import { isTemporary, retryPauseMs } from './retry-policy.ts'

/** A lease may last for centuries, which no timer can. */
const MAX_PAUSE_MS = 3_600_000

export interface KeeperOptions {
  /** For one renewal. */
  readonly timeoutMs: number
  readonly onRenewed?: (response: LeaseKeepAliveResponse) => void
}

/**
 * Renews the lease after each third of its TTL. Resolves when the server reports it gone. Rejects
 * if the first renewal fails, and when none has succeeded for a whole TTL.
 */
export async function keepLeaseAlive(
  client: EtcdClient,
  id: bigint,
  { timeoutMs, onRenewed }: KeeperOptions,
): Promise<void> {
  const renewals = new LeaseRenewals(client, timeoutMs)
  let expiresMs = performance.now()
  for (let failures = 0; ;) {
    const sentMs = performance.now()
    let pauseMs: number
    try {
      const response = await renewals.request(id)
      if (response.ttl <= 0) return
      onRenewed?.(response)
      failures = 0
      expiresMs = sentMs + response.ttl * 1000
      pauseMs = Math.min((response.ttl * 1000) / 3, MAX_PAUSE_MS)
    } catch (error) {
      if (!isTemporary(error) || performance.now() >= expiresMs) throw error
      pauseMs = retryPauseMs(++failures, client.serverCount)
    }
    await elapse(pauseMs)
  }
}
