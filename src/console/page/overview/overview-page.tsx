/** Shows a health summary, the members, and charts of the last five minutes. */

import type { JSX } from 'preact'
import type { MemberResponse, MemberState, Second } from '../../api-types.ts'
import { ConsoleLink } from '../ui/console-link.tsx'
import { Chart } from '../cluster/chart.tsx'
import { usePolled } from '../polled.ts'
import { Problem } from '../ui/problem.tsx'
import { keyCount as countText } from '../texts.ts'
import { sizeText } from '../language.ts'
import { t } from './texts.ts'

const POLL_MS = 1000
const CHARTS = ['writes', 'reads', 'sync', 'delay'] as const
const FIGURE_OF: Readonly<Record<(typeof CHARTS)[number], (second: Second) => number>> = {
  writes: ({ writes }) => writes,
  reads: ({ reads }) => reads,
  sync: ({ syncMs }) => syncMs,
  delay: ({ delayMs }) => delayMs,
}

export function OverviewPage(): JSX.Element {
  const { response, error } = usePolled<MemberResponse>('api/member', POLL_MS).value
  if (response === undefined) {
    return (
      <div class="page">
        <Problem error={error} />
      </div>
    )
  }
  return (
    <div class="page">
      <h1>{t('overview')}</h1>
      <Members response={response} />
      <section>
        <h2>{t('database')}</h2>
        <Space response={response} />
      </section>
      <section>
        <h2>{t('lastMinutes')}</h2>
        <div class="charts">
          {CHARTS.map((name) => (
            <Chart key={name} title={t(name)} values={response.seconds.map(FIGURE_OF[name])} />
          ))}
        </div>
      </section>
    </div>
  )
}

function Members({ response }: { readonly response: MemberResponse }): JSX.Element {
  const isMeasured = response.members.some(({ roundTripMs }) => roundTripMs !== null)
  return (
    <section>
      <h2>{t('members')}</h2>
      <table>
        <thead>
          <tr>
            <th>{t('member')}</th>
            <th>{t('role')}</th>
            <th>{t('lag')}</th>
            {isMeasured && <th class="number">{t('roundTrip')}</th>}
            <th>{t('address')}</th>
          </tr>
        </thead>
        <tbody>
          {response.members.map((member) => (
            <tr key={member.id} class={member.isReachable ? undefined : 'absent'}>
              <td>
                {member.name || member.id}{' '}
                {member.id === response.memberId && <span class="badge">{t('thisMember')}</span>}
              </td>
              <td>{roleOf(member, response)}</td>
              <td>{lagOf(member, response)}</td>
              {isMeasured && <td class="number">{roundTripOf(member)}</td>}
              <td class="code">
                {member.clientUrls.map((url) => (
                  <div key={url}>
                    <ConsoleLink url={url} page="overview" />
                  </div>
                ))}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  )
}

function roleOf({ id, isLearner, isReachable }: MemberState, { leader }: MemberResponse): string {
  if (!isReachable) return ''
  return id === leader ? t('leader') : isLearner ? t('learner') : t('follower')
}

function lagOf({ isReachable, progress }: MemberState, { raft }: MemberResponse): string {
  if (!isReachable) return t('notReachable')
  if (progress === null) return ''
  const behind = raft.lastIndex - progress.match
  return behind <= 0 ? t('upToDate') : t('lagEntries', { count: behind })
}

function roundTripOf({ roundTripMs }: MemberState): string {
  return roundTripMs === null ? '' : t('milliseconds', { ms: Number(roundTripMs.toPrecision(2)) })
}

function Space({ response }: { readonly response: MemberResponse }): JSX.Element {
  const { usedBytes, quotaBytes, keyCount, revision } = response
  return (
    <p class="space">
      <span>{t('keysAtRevision', { keys: countText(keyCount), revision: String(revision) })}</span>
      {quotaBytes > 0 && (
        <>
          <meter value={usedBytes} max={quotaBytes} high={quotaBytes * 0.8} />
          <span class="quiet">
            {t('ofQuota', { used: sizeText(usedBytes), quota: sizeText(quotaBytes) })}
          </span>
        </>
      )}
    </p>
  )
}
