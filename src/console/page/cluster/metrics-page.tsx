/**
 * Charts of this member's last five minutes, all members' memory, and where the recent changes
 * were.
 */

import type { JSX } from 'preact'
import type { MemberResponse } from '../../api-types.ts'
import { nameOf } from '../cluster-state.ts'
import { number } from '../language.ts'
import { isAdministrator } from '../own-permissions.ts'
import { usePolled } from '../polled.ts'
import { durationText } from '../time-text.ts'
import { Page } from '../ui/page.tsx'
import { PollStatus } from '../ui/poll-status.tsx'
import { Chart } from './chart.tsx'
import { Memory } from './memory.tsx'
import { t } from './texts.ts'
import { Traffic } from './traffic.tsx'

const POLL_MS = 1000
const CHARTS = [
  ['writes', number],
  ['reads', number],
  ['syncMs', durationText],
  ['delayMs', durationText],
] as const

export function MetricsPage(): JSX.Element {
  const polled = usePolled<MemberResponse>('api/member', POLL_MS).value
  const { response } = polled
  return (
    <Page title={t('metrics')}>
      <PollStatus of={polled} />
      {response && (
        <section>
          <h2>{t('lastMinutes', { name: nameOf(response, response.memberId) })}</h2>
          <div class="halves">
            {CHARTS.map(([name, format]) => (
              <Chart
                key={name}
                title={t(name)}
                help={t(`${name}Help`)}
                format={format}
                values={response.seconds.map((second) => second[name])}
                times={timesOf(response)}
              />
            ))}
          </div>
        </section>
      )}
      <Memory hasCharts />
      {isAdministrator.value && <Traffic />}
    </Page>
  )
}

/** Returns the end of each sample. The last one ended less than a second ago. */
function timesOf({ seconds, time }: MemberResponse): number[] {
  let end = time - seconds.reduce((sum, { lengthMs }) => sum + lengthMs, 0)
  return seconds.map(({ lengthMs }) => (end += lengthMs))
}
