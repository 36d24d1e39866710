/** Shows slow requests, and where each one spent its time. */

import type { JSX } from 'preact'
import type { SlowResponse, SlowCall } from '../../api-types.ts'
import { usePolled } from '../polled.ts'
import { Problem } from '../ui/problem.tsx'
import { linkTo } from '../route.ts'
import { number } from '../language.ts'
import { t } from './texts.ts'
import { Traffic } from './traffic.tsx'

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
} as const
type StageText = (typeof STAGES)[keyof typeof STAGES]

export function SlowPage(): JSX.Element {
  const { response, error } = usePolled<SlowResponse>('api/slow', POLL_MS).value
  return (
    <div class="page">
      <Problem error={error} />
      <p class="quiet">{t('slowHelp')}</p>
      <p class="legend">
        {[...new Set<StageText>(Object.values(STAGES))].map((text) => (
          <span key={text} class={text}>
            {t(text)}
          </span>
        ))}
      </p>
      {response?.calls.length === 0 && <p class="notice">{t('nothingSlow')}</p>}
      {response && response.calls.length > 0 && (
        <table>
          <tbody>
            {response.calls.map((call, i) => (
              <Call key={`${call.time} ${i}`} call={call} />
            ))}
          </tbody>
        </table>
      )}
      <Traffic />
    </div>
  )
}

function Call({ call: { about, time, tookMs, stages } }: { readonly call: SlowCall }): JSX.Element {
  const { request, key, ...rest } = about
  const more = Object.entries(rest).map(([name, value]) => `${name} ${String(value)}`)
  return (
    <tr>
      <td class="quiet">{new Date(time).toLocaleTimeString()}</td>
      <td class="code">
        {String(request)} {typeof key === 'string' && <a href={linkTo('keys', { key })}>{key}</a>}{' '}
        <span class="quiet">{more.join(', ')}</span>
      </td>
      <td class="number">{number(Math.round(tookMs))} ms</td>
      <td>
        <Stages stages={stages} />
      </td>
    </tr>
  )
}

function Stages({ stages }: Pick<SlowCall, 'stages'>): JSX.Element {
  return (
    <span class="stages">
      {Object.entries(STAGES).map(([name, text]) => {
        const ms = stages[name] ?? 0
        const title = `${t(text)}: ${number(Math.round(ms))} ms`
        return <span key={name} class={text} style={{ flexGrow: ms * 1000 }} title={title} />
      })}
    </span>
  )
}
