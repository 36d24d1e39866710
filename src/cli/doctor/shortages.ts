/** Asks a cluster which clients hold most of a resource that is running short. */

import type { ClientFacts } from '../../client/diagnosis/facts.ts'
import type { EtcdClient } from '../../client/etcd-client.ts'
import { ClientsService } from '../../codec/generated/clientspb.ts'
import { visibleName } from '../../config/texts.ts'

/** In the order of clientspb.Shortage.Resource. */
const RESOURCES = ['memory', 'connections', 'leases'] as const

export async function readShortages(cluster: EtcdClient): Promise<ClientFacts> {
  const { shortages, missing } = await cluster.service(ClientsService).list({ limit: 1 })
  const found = shortages.flatMap(({ resource: number, member, client }) => {
    const resource = RESOURCES.at(number)
    if (resource === undefined || client === undefined) return []
    return { ...client, resource, member: visibleName(member), name: visibleName(client.name) }
  })
  return { found, missing: missing.map(({ name }) => visibleName(name)) }
}
