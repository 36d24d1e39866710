/** Shows the clients of all members, and what each one holds. */

import type { JSX } from 'preact'
import type { ClientFigures, ClientRow, ClientsResponse } from '../../api-types.ts'
import { number, sizeText } from '../language.ts'
import { isAdministrator } from '../own-permissions.ts'
import { usePolled } from '../polled.ts'
import { parameter, setParameters } from '../route.ts'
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
  const sort = FIGURES.find(([field]) => field === parameter('sort'))?.[0] ?? 'memoryBytes'
  const polled = usePolled<ClientsResponse>('api/clients', POLL_MS, { sort }).value
  const { clients, more = false, missing = [], otherLeases = 0 } = polled.response ?? {}
  return (
    <>
      <p class="quiet">{t('clientsHelp')}</p>
      <PollStatus of={polled} />
      {missing.length > 0 && (
        <p class="warning">{t('clientsMissing', { names: missing.join(', ') })}</p>
      )}
      {clients !== undefined && (
        <table class="cards clients">
          <thead>
            <tr>
              <th>{t('clientName')}</th>
              <th>{t('clientAddress')}</th>
              {FIGURES.map(([field]) => (
                <th
                  key={field}
                  class="number"
                  aria-sort={field === sort ? 'descending' : undefined}
                >
                  <button type="button" class="link" onClick={() => setParameters({ sort: field })}>
                    {t(field)}
                  </button>
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {clients.map((client) => (
              <Row key={idOf(client)} client={client} />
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

/** An open row is followed by the client's share on each member. */
function Row({ client }: { readonly client: ClientRow }): JSX.Element {
  const isOpen = parameter('open') === idOf(client)
  const toggle = (): void => setParameters({ open: isOpen ? undefined : idOf(client) })
  return (
    <>
      <tr>
        <td class="code wide">
          <button type="button" class="link" aria-expanded={isOpen} onClick={toggle}>
            {client.name || t('unnamed')}
          </button>
        </td>
        <td class="code wide">{client.address}</td>
        <Figures of={client} />
      </tr>
      {isOpen &&
        client.shares?.map((share, i) => (
          <tr key={i} class="share">
            <td class="wide" colSpan={2}>
              {t('onMember', { name: share.member })}
            </td>
            <Figures of={share} />
          </tr>
        ))}
    </>
  )
}

function Figures({ of }: { readonly of: ClientFigures }): JSX.Element {
  return (
    <>
      {FIGURES.map(([field, text]) => (
        <td key={field} class="number" data-label={t(field)}>
          {text(of[field])}
        </td>
      ))}
    </>
  )
}

function idOf({ name, address }: ClientRow): string {
  return `${name}@${address}`
}
