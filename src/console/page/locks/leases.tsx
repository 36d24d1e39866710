/** The table of leases. */

import type { JSX } from 'preact'
import type { ShownLease, LocksResponse } from '../../api-types.ts'
import { fromBase64, NO_BYTES, shown } from '../bytes.ts'
import { mayReadPrefix } from '../own-permissions.ts'
import { linkTo } from '../route.ts'
import { elapsedText } from '../time-text.ts'
import { Ago } from '../ui/time.tsx'
import { isOverdue } from './holder.tsx'
import { mayRevoke, revoke } from './release.tsx'
import { t } from './texts.ts'

const KEYS_SHOWN = 3

export function Leases({ response }: { readonly response: LocksResponse }): JSX.Element {
  const { leases, leaseCount } = response
  if (leases.length === 0) {
    return <p class="quiet">{t(mayReadPrefix(NO_BYTES) ? 'noLeases' : 'noOwnLeases')}</p>
  }
  // The server sorts by expiry, which would move rows under the pointer with every renewal.
  const byId = leases.toSorted((a, b) => (a.id < b.id ? -1 : 1))
  return (
    <>
      <table class="cards leases">
        <thead>
          <tr>
            <th>{t('keys')}</th>
            <th>{t('client')}</th>
            <th>{t('renewed')}</th>
            <th>{t('left')}</th>
            <th>{t('lease')}</th>
            <th>
              <span class="unseen">{t('revoke')}</span>
            </th>
          </tr>
        </thead>
        <tbody>
          {byId.map((lease) => (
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

function Lease({ lease }: { readonly lease: ShownLease }): JSX.Element {
  const { id, leftSeconds, ttlSeconds, keyCount, holder, renewedTime } = lease
  const keys = lease.keys.slice(0, KEYS_SHOWN).map((key) => shown(fromBase64(key)))
  const left = leftSeconds === null ? '–' : elapsedText(leftSeconds * 1000)
  return (
    <tr>
      <td class="wide">
        {keys.map((key) => (
          <a key={key} class="code" href={linkTo('keys', { key })}>
            {key}
          </a>
        ))}
        {keyCount === 0 && <span class="quiet">{t('noKeys')}</span>}
        {keyCount > keys.length && (
          <span class="quiet">{t('andMore', { count: keyCount - keys.length })}</span>
        )}
      </td>
      <td title={holder ? t('through', { member: holder.member }) : undefined}>
        {holder && [holder.address, holder.user].filter(Boolean).join(' · ')}
      </td>
      <td data-label={t('renewed')}>
        <Ago time={renewedTime} />
      </td>
      <td data-label={t('left')} class={isOverdue(lease) ? 'doubt' : undefined}>
        {left} <span class="quiet">/ {elapsedText(ttlSeconds * 1000)}</span>
      </td>
      <td class="code quiet">{id}</td>
      <td class="number">
        {mayRevoke(lease) && (
          <button type="button" class="link danger" onClick={() => revoke(lease)}>
            {t('revoke')}
          </button>
        )}
      </td>
    </tr>
  )
}
