/** Shows the clients of all members, and what each one holds. */

import type { JSX } from 'preact'
import type { ClientRow, ClientsResponse } from '../../api-types.ts'
import { number, sizeText } from '../language.ts'
import { isAdministrator } from '../own-permissions.ts'
import { usePolled } from '../polled.ts'
import { Page } from '../ui/page.tsx'
import { PollStatus } from '../ui/poll-status.tsx'
import { Memory } from './memory.tsx'
import { t } from './texts.ts'

const POLL_MS = 5000
const FIGURES = [
  ['connections', number],
  ['watches', number],
  ['leases', number],
  ['memoryBytes', sizeText],
  ['callsPerSecond', number],
  ['bytesPerSecond', sizeText],
] as const

export function ClientsPage(): JSX.Element {
  return (
    <Page title={t('clients')}>
      {isAdministrator.value ? <Clients /> : <p class="scope">{t('clientsHidden')}</p>}
    </Page>
  )
}

function Clients(): JSX.Element {
  const polled = usePolled<ClientsResponse>('api/clients', POLL_MS).value
  const { clients, more = false, missing = [], otherLeases = 0 } = polled.response ?? {}
  return (
    <>
      <p class="quiet">{t('clientsHelp')}</p>
      <PollStatus of={polled} />
      {missing.length > 0 && (
        <p class="warning">{t('clientsMissing', { names: missing.join(', ') })}</p>
      )}
      {clients !== undefined && (
        <table class="cards">
          <thead>
            <tr>
              <th>{t('clientName')}</th>
              <th>{t('clientAddress')}</th>
              {FIGURES.map(([field]) => (
                <th key={field} class="number">
                  {t(field)}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {clients.map((client) => (
              <Row key={`${client.address} ${client.name}`} client={client} />
            ))}
          </tbody>
        </table>
      )}
      {more && <p class="quiet">{t('moreClients')}</p>}
      {otherLeases > 0 && <p class="quiet">{t('otherLeases', { count: otherLeases })}</p>}
      <Memory />
    </>
  )
}

function Row({ client }: { readonly client: ClientRow }): JSX.Element {
  return (
    <tr>
      <td class="code wide">{client.name || '–'}</td>
      <td class="code wide">{client.address}</td>
      {FIGURES.map(([field, text]) => (
        <td key={field} class="number" data-label={t(field)}>
          {text(client[field])}
        </td>
      ))}
    </tr>
  )
}
