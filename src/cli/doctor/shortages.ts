/** Asks a cluster which clients hold most of a resource that is running short. */

import { hasCode } from '../../client/client-call.ts'
import type { ClientFacts } from '../../client/diagnosis/facts.ts'
import type { EtcdClient } from '../../client/etcd-client.ts'
import { ClientsService } from '../../codec/clientspb.ts'
import { visibleName } from '../../config/texts.ts'
import { STATUS } from '../../rpc/status.ts'

/** In the order of clientspb.Shortage.Resource. */
const RESOURCES = ['memory', 'connections', 'leases'] as const

export async function readShortages(cluster: EtcdClient): Promise<ClientFacts> {
  try {
    const { shortages, missing } = await cluster.service(ClientsService).list({ limit: 1 })
    const found = shortages.flatMap(({ resource: number, member, client }) => {
      const resource = RESOURCES.at(number)
      if (resource === undefined || client === undefined) return []
      return { ...client, resource, member: visibleName(member), name: visibleName(client.name) }
    })
    return { found, missing: missing.map(({ name }) => visibleName(name)) }
  } catch (error) {
    throw hasCode(error, STATUS.UNIMPLEMENTED)
      ? new Error('it needs Quorate 0.9.0 or later')
      : error
  }
}
