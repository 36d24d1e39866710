/** Lists the clients that watch a key. */

import type { JSX } from 'preact'
import type { WatchersResponse } from '../../api-types.ts'
import { toBase64, type Bytes } from '../bytes.ts'
import { usePolled } from '../polled.ts'
import { t } from './texts.ts'

const POLL_MS = 3000
const SHOWN = 50
const PURPOSES: Readonly<Record<string, 'consoleWatch' | 'standbyWatch' | 'backupWatch'>> = {
  console: 'consoleWatch',
  standby: 'standbyWatch',
  backup: 'backupWatch',
}

export function Watchers({ name }: { readonly name: Bytes }): JSX.Element | null {
  const { response } = usePolled<WatchersResponse>('api/watchers', POLL_MS, {
    key: toBase64(name),
  }).value
  if (response === undefined) return null
  const { watches, count, missing } = response
  const laggingFirst = watches.toSorted((a, b) => Number(a.isCurrent) - Number(b.isCurrent))
  return (
    <section>
      <h2>{t('watchers', { count })}</h2>
      <ul>
        {laggingFirst.slice(0, SHOWN).map(({ member, address, user, purpose, isCurrent }, i) => (
          <li key={i} class="facts">
            <span class="code">{address}</span>
            {PURPOSES[purpose] && <span class="badge">{t(PURPOSES[purpose])}</span>}
            {user !== '' && <span>{user}</span>}
            <span>{t('watchesAt', { member })}</span>
            <span class={isCurrent ? 'badge good' : 'badge warn'}>
              {t(isCurrent ? 'changeSent' : 'changeNotSent')}
            </span>
          </li>
        ))}
      </ul>
      {count > SHOWN && <p class="quiet">{t('andMore', { count: count - SHOWN })}</p>}
      <p class="quiet">
        {t('ownWatch')} {missing.length > 0 && t('watchesMissing', { members: missing.join(', ') })}
      </p>
    </section>
  )
}
