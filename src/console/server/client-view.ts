/** Lists the largest clients of the cluster. */

import { visibleName } from '../../config/texts.ts'
import type { MemberView } from '../../server/member-view.ts'
import type { ClientsResponse } from '../api-types.ts'

const CLIENTS_MAX = 200

export async function viewClients(view: Pick<MemberView, 'clients'>): Promise<ClientsResponse> {
  const { clients, more, missing, otherLeases } = await view.clients.list(CLIENTS_MAX)
  return {
    clients: clients.map((client) => ({ ...client, name: visibleName(client.name) })),
    more,
    missing: missing.map(({ name }) => name),
    otherLeases,
  }
}
