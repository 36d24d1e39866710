/** Shows the holders and waiters of each lock, and the keys attached to each lease. */

import { useSignal } from '@preact/signals'
import type { JSX } from 'preact'
import type { LeaseState, LockQueue, LocksResponse } from '../../api-types.ts'
import { fromBase64, shown } from '../bytes.ts'
import { usePolled } from '../polled.ts'
import { Problem } from '../ui/problem.tsx'
import { linkTo } from '../route.ts'
import { ask } from '../server.ts'
import { IS_READ_ONLY } from '../shell-mode.ts'
import { keyCount as countText } from '../texts.ts'
import { t } from './texts.ts'

const POLL_MS = 2000

export function LocksPage(): JSX.Element {
  const { response, error } = usePolled<LocksResponse>('api/locks', POLL_MS).value
  return (
    <div class="page">
      <Problem error={error} />
      {response && (
        <>
          <section>
            <h2>{t('queues')}</h2>
            {response.queues.length === 0 && <p class="quiet">{t('noQueues')}</p>}
            {response.queues.map((queue) => (
              <Queue key={queue.name} queue={queue} />
            ))}
          </section>
          <section>
            <h2>{t('leases')}</h2>
            <Leases response={response} />
          </section>
        </>
      )}
    </div>
  )
}

function Queue({ queue: { name, places } }: { readonly queue: LockQueue }): JSX.Element {
  return (
    <div class="card places">
      <h3>{shown(fromBase64(name))}</h3>
      <ol>
        {places.map(({ key, lease, time }, i) => (
          <li key={key}>
            <span class={i === 0 ? 'kind createdAt' : 'kind waits'}>
              {t(i === 0 ? 'holds' : 'waits')}
            </span>
            <a href={linkTo('keys', { key: shown(fromBase64(key)) })}>{t('leased', { lease })}</a>
            {time !== null && (
              <span class="quiet">{t('since', { time: new Date(time).toLocaleTimeString() })}</span>
            )}
          </li>
        ))}
      </ol>
    </div>
  )
}

function Leases({ response }: { readonly response: LocksResponse }): JSX.Element {
  const { leases, leaseCount } = response
  if (leases.length === 0) return <p class="quiet">{t('noLeases')}</p>
  return (
    <>
      <table>
        <thead>
          <tr>
            <th>{t('lease')}</th>
            <th class="number">{t('left')}</th>
            <th class="number">{t('granted')}</th>
            <th>{t('keys')}</th>
            {!IS_READ_ONLY && <th />}
          </tr>
        </thead>
        <tbody>
          {leases.map((lease) => (
            <Lease key={lease.id} lease={lease} />
          ))}
        </tbody>
      </table>
      {leaseCount > leases.length && (
        <p class="quiet">{t('leasesShown', { shown: leases.length, count: leaseCount })}</p>
      )}
    </>
  )
}

function Lease({ lease }: { readonly lease: LeaseState }): JSX.Element {
  const { id, leftSeconds, ttlSeconds, keys, keyCount } = lease
  return (
    <tr>
      <td class="code">{id}</td>
      <td class="number">{leftSeconds === null ? '–' : t('seconds', { count: leftSeconds })}</td>
      <td class="number">{t('seconds', { count: ttlSeconds })}</td>
      <td class="code">
        {keys.map((key) => {
          const name = shown(fromBase64(key))
          return (
            <div key={key}>
              <a href={linkTo('keys', { key: name })}>{name}</a>
            </div>
          )
        })}
        {keyCount > keys.length && (
          <span class="quiet">{t('andMore', { count: keyCount - keys.length })}</span>
        )}
      </td>
      {!IS_READ_ONLY && (
        <td>
          <Revocation lease={lease} />
        </td>
      )}
    </tr>
  )
}

function Revocation({ lease: { id, keyCount } }: { readonly lease: LeaseState }): JSX.Element {
  const isAsked = useSignal(false)
  const error = useSignal<unknown>(undefined)
  const revoke = async (): Promise<void> => {
    await ask('v3/lease/revoke', { ID: String(BigInt.asIntN(64, BigInt(`0x${id}`))) })
  }
  if (!isAsked.value) {
    return (
      <button type="button" class="link danger" onClick={() => (isAsked.value = true)}>
        {t('revoke')}
      </button>
    )
  }
  return (
    <div class="ask">
      <p>{t('confirmRevoke', { keys: countText(keyCount) })}</p>
      <Problem error={error.value} />
      <p class="actions">
        <button
          type="button"
          class="danger primary"
          onClick={() => {
            revoke().catch((thrown: unknown) => (error.value = thrown))
          }}
        >
          {t('revoke')}
        </button>
        <button type="button" onClick={() => (isAsked.value = false)}>
          {t('cancel')}
        </button>
      </p>
    </div>
  )
}
