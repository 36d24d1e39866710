/** Shows the holder and the waiters of each lock, and the keys attached to each lease. */

import type { JSX } from 'preact'
import type { LocksRequest, LocksResponse } from '../../api-types.ts'
import { fromShown, NO_BYTES, toBase64 } from '../bytes.ts'
import { mayReadPrefix } from '../own-permissions.ts'
import { usePolled } from '../polled.ts'
import { parameter, setParameters } from '../route.ts'
import { Page } from '../ui/page.tsx'
import { PollStatus } from '../ui/poll-status.tsx'
import { ScopeNote } from '../ui/scope-note.tsx'
import { Leases } from './leases.tsx'
import { Queue } from './queue.tsx'
import { t } from './texts.ts'

const POLL_MS = 2000

export function LocksPage(): JSX.Element {
  const text = parameter('q') ?? ''
  const request: LocksRequest = { text: toBase64(fromShown(text)) }
  const polled = usePolled<LocksResponse>('api/locks', POLL_MS, request).value
  const { response } = polled
  const filter = (
    <input
      type="search"
      class="lock-filter"
      aria-label={t('findLock')}
      placeholder={t('findLock')}
      spellcheck={false}
      value={text}
      onInput={(event) => setParameters({ q: event.currentTarget.value || undefined })}
    />
  )
  const none = text !== '' ? 'nothingFound' : mayReadPrefix(NO_BYTES) ? 'noQueues' : 'noOwnQueues'
  return (
    <Page title={t('locks')} controls={filter}>
      <ScopeNote />
      <PollStatus of={polled} />
      {response && (
        <>
          <section>
            <h2>{t('queues')}</h2>
            {response.queues.length === 0 && <p class="quiet">{t(none)}</p>}
            {response.queues.map((queue) => (
              <Queue key={queue.name} queue={queue} />
            ))}
            {response.queueCount > response.queues.length && (
              <p class="quiet">
                {t('queuesShown', { shown: response.queues.length, count: response.queueCount })}
              </p>
            )}
          </section>
          <section>
            <h2>{t('leases')}</h2>
            {text !== '' && response.leaseCount === 0 ? (
              <p class="quiet">{t('nothingFound')}</p>
            ) : (
              <Leases response={response} />
            )}
          </section>
        </>
      )}
    </Page>
  )
}
