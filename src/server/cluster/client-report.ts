/** One member's part of `quorate clients`. */

import {
  Shortage_Resource as Resource,
  type ClientList,
  type ClientUse,
  type Shortage,
} from '../../codec/clientspb.ts'
import type { ClientAccount } from '../../rpc/account/client-account.ts'
import type { AccountClient } from '../../rpc/account/holder.ts'
import { LEASE_BYTES } from './key-memory.ts'

/** With these limits, a report fits into one call between members. */
const CLIENTS_MAX = 10_000
const NAME_LENGTH_MAX = 100
/** A resource is running short once this share of it is used. */
export const SHORT_SHARE = 0.8

export function reportClients(account: ClientAccount): ClientList {
  const seconds = account.clients.recentMs / 1000
  const clients = account.clients.list().map((client) => useOf(client, seconds))
  return {
    clients: clients.sort(largestFirst).slice(0, CLIENTS_MAX),
    more: clients.length > CLIENTS_MAX,
    shortages: clients.flatMap((client) =>
      resourcesTakenBy(client, account).map((resource) => ({ resource, client, member: '' })),
    ),
    missing: [],
    otherLeases: 0,
  }
}

export function largestFirst(a: ClientUse, b: ClientUse): number {
  return b.memoryBytes - a.memoryBytes || b.bytesPerSecond - a.bytesPerSecond
}

function useOf(client: AccountClient, seconds: number): ClientUse {
  const { name, host, holders, leases } = client
  return {
    name: name.slice(0, NAME_LENGTH_MAX),
    address: host,
    connections: holders.size,
    watches: [...holders].reduce((sum, { watches }) => sum + watches, 0),
    leases,
    memoryBytes: Math.ceil(client.bytes) + leases * LEASE_BYTES,
    callsPerSecond: Math.ceil(client.recentCalls / seconds),
    bytesPerSecond: Math.ceil(client.recentBytes / seconds),
  }
}

function resourcesTakenBy(
  { memoryBytes, leases, connections }: ClientUse,
  { ledger, isTight, maxConnections }: ClientAccount,
): Shortage['resource'][] {
  const resources: Shortage['resource'][] = []
  // When keys fill the memory, even the largest client may hold too little to matter.
  const bytesMin = Math.max(ledger.bytes / 2, ledger.stepBytes)
  if (isTight && memoryBytes - leases * LEASE_BYTES > bytesMin) resources.push(Resource.MEMORY)
  if (ledger.connections >= SHORT_SHARE * maxConnections && connections > ledger.connections / 2)
    resources.push(Resource.CONNECTIONS)
  return resources
}
