/** `clients`: lists the clients of all members, and what each one holds. */

import { counted, grouped, sizeText } from '../../base/amounts.ts'
import { ClientsService, type ClientUse } from '../../codec/clientspb.ts'
import { visibleName } from '../../config/texts.ts'
import type { Invocation } from '../command-spec.ts'
import { tableLines } from '../formats/table.ts'
import { jsonLine, print, warn } from '../output.ts'
import { needsRelease, USAGE_RELEASE, warnOfMissing } from './settings-gaps.ts'

const HEADINGS = [
  'name',
  'address',
  'connections',
  'watches',
  'leases',
  'memory',
  'calls/s',
  'bytes/s',
]

export async function listClients({ flags, client }: Invocation): Promise<void> {
  const { clients, more, missing, otherLeases } = await client
    .service(ClientsService)
    .list({})
    .catch(needsRelease(USAGE_RELEASE))
  if (flags.writeOut === 'json') {
    print([jsonLine({ clients, more, otherLeases, missing: missing.map(({ name }) => name) })])
  } else {
    print(tableLines({ headings: HEADINGS, rows: clients.map(cellsOf) }))
    if (more) warn('Only the largest clients of each member are listed.')
    if (otherLeases > 0)
      warn(`Not listed: ${counted(otherLeases, 'lease')} whose client is unknown.`)
  }
  warnOfMissing(missing, 'so its clients are not listed', USAGE_RELEASE)
}

function cellsOf(use: ClientUse): string[] {
  return [
    visibleName(use.name || '-'),
    use.address,
    ...[use.connections, use.watches, use.leases].map(grouped),
    sizeText(use.memoryBytes),
    grouped(use.callsPerSecond),
    sizeText(use.bytesPerSecond),
  ]
}
