/** Shows slow and failed requests, and where each one spent its time. */

import type { JSX } from 'preact'
import type { SlowResponse, SlowCall } from '../../api-types.ts'
import { member } from '../cluster-state.ts'
import { nameOf } from '../frame/health.ts'
import { sizeText } from '../language.ts'
import { isAdministrator } from '../own-permissions.ts'
import { usePolled } from '../polled.ts'
import { linkTo } from '../route.ts'
import { keyCount } from '../texts.ts'
import { durationText } from '../time-text.ts'
import { Page } from '../ui/page.tsx'
import { PollStatus } from '../ui/poll-status.tsx'
import { Clock } from '../ui/time.tsx'
import { t } from './texts.ts'

const POLL_MS = 2000
/** In the order that a request passes them, keyed by their names in the log. */
const STAGES = {
  'no-leader-ms': 'noLeaderStage',
  'read-index-ms': 'leaderStage',
  'leader-ms': 'leaderStage',
  'queue-ms': 'queueStage',
  'disk-ms': 'diskStage',
  'majority-ms': 'majorityStage',
  'apply-ms': 'workStage',
  'read-ms': 'workStage',
  'cpu-limit-ms': 'cpuLimitStage',
} as const

export function SlowPage(): JSX.Element {
  return (
    <Page title={t('slow')}>
      {isAdministrator.value ? <Calls /> : <p class="scope">{t('slowHidden')}</p>}
    </Page>
  )
}

function Calls(): JSX.Element {
  const polled = usePolled<SlowResponse>('api/slow', POLL_MS).value
  const calls = polled.response?.calls
  const id = polled.response?.memberId
  const name = id && member.value ? nameOf(member.value, id) : '…'
  return (
    <>
      <p class="quiet">{t('slowHelp', { name })}</p>
      <PollStatus of={polled} />
      {calls?.length === 0 && <p class="empty quiet">{t('nothingSlow')}</p>}
      {calls !== undefined && calls.length > 0 && <Legend />}
      {calls !== undefined && calls.length > 0 && (
        <table class="cards slow">
          <thead>
            <tr>
              <th>{t('time')}</th>
              <th class="number">{t('took')}</th>
              <th>{t('spent')}</th>
              <th>{t('client')}</th>
              <th>{t('request')}</th>
            </tr>
          </thead>
          <tbody>
            {calls.map((call, i) => (
              <Call key={`${call.time} ${i}`} call={call} />
            ))}
          </tbody>
        </table>
      )}
    </>
  )
}

function Legend(): JSX.Element {
  return (
    <ul class="legend">
      {[...new Set(Object.values(STAGES))].map((stage) => (
        <li key={stage} class={stage}>
          {t(stage)}
        </li>
      ))}
    </ul>
  )
}

function Call({ call: { about, time, tookMs, stages } }: { readonly call: SlowCall }): JSX.Element {
  const { request, key, error, client, 'remote-host': address, ...rest } = about
  const more = Object.entries(rest).map(([name, value]) => detailText(name, value))
  return (
    <tr>
      <td class="quiet">
        <Clock time={time} withSeconds />
      </td>
      <td class="number">{durationText(tookMs)}</td>
      <td class="wide">
        <Stages stages={stages} />
      </td>
      <td class="code wide">
        {[client, address].filter((part) => typeof part === 'string').join(' ')}
      </td>
      <td class="wide">
        {typeof error === 'string' && (
          <span class="badge bad" title={error}>
            {t('timedOut')}
          </span>
        )}{' '}
        <span class="code">{String(request)}</span>{' '}
        {typeof key === 'string' && (
          <a class="code" href={linkTo('keys', { key })}>
            {key}
          </a>
        )}{' '}
        <span class="quiet">{more.join(', ')}</span>
      </td>
    </tr>
  )
}

function detailText(name: string, value: unknown): string {
  if (name === 'bytes') return sizeText(Number(value))
  if (name === 'keys') return keyCount(Number(value))
  if (name === 'operations') return t('operations', { count: Number(value) })
  return name === 'range-end' ? t('upTo', { key: String(value) }) : `${name} ${String(value)}`
}

/** A bar of all stages, and the name of the longest. */
function Stages({ stages }: Pick<SlowCall, 'stages'>): JSX.Element {
  const parts = Object.entries(STAGES).map(([name, text]) => ({
    name,
    text,
    ms: stages[name] ?? 0,
  }))
  const longest = parts.reduce((a, b) => (b.ms > a.ms ? b : a))
  return (
    <span class="spent">
      <span class="gauge stages">
        {parts.map(({ name, text, ms }) => (
          <span
            key={name}
            class={text}
            style={{ flexGrow: ms * 1000 }}
            title={`${t(text)}: ${durationText(ms)}`}
          />
        ))}
      </span>
      {longest.ms > 0 && t(longest.text)}
    </span>
  )
}
