/** How the cluster is: a sentence, its members, and the last five minutes. */

import type { JSX } from 'preact'
import type { MemberAnswer, MemberState, Second } from '../answers.ts'
import { ConsoleLink } from './console-link.tsx'
import { healthOf } from './health.ts'
import { Picture } from './picture.tsx'
import { usePolled } from './polled.ts'
import { Problem } from './problem.tsx'
import { keyCount as countText, sizeText, t } from './texts.ts'

const POLL_MS = 1000
const PICTURES = ['writes', 'reads', 'sync', 'delay'] as const
const FIGURE_OF: Readonly<Record<(typeof PICTURES)[number], (second: Second) => number>> = {
  writes: ({ writes }) => writes,
  reads: ({ reads }) => reads,
  sync: ({ syncMs }) => syncMs,
  delay: ({ delayMs }) => delayMs,
}

export function OverviewPage(): JSX.Element {
  const { answer, error } = usePolled<MemberAnswer>('api/member', POLL_MS).value
  if (answer === undefined) {
    return (
      <div class="page">
        <Problem error={error} />
      </div>
    )
  }
  const { level, text, values } = healthOf(answer)
  return (
    <div class="page">
      <div class={`health ${error === undefined ? level : 'bad'}`} role="status">
        <h1>{error === undefined ? t(text, values) : t('silent')}</h1>
      </div>
      <Members answer={answer} />
      <section>
        <h2>{t('database')}</h2>
        <Space answer={answer} />
      </section>
      <section>
        <h2>{t('lastMinutes')}</h2>
        <div class="pictures">
          {PICTURES.map((name) => (
            <Picture key={name} title={t(name)} values={answer.seconds.map(FIGURE_OF[name])} />
          ))}
        </div>
      </section>
    </div>
  )
}

function Members({ answer }: { readonly answer: MemberAnswer }): JSX.Element {
  const isMeasured = answer.members.some(({ roundTripMs }) => roundTripMs !== null)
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
          {answer.members.map((member) => (
            <tr key={member.id} class={member.isReachable ? undefined : 'absent'}>
              <td>
                {member.name || member.id}{' '}
                {member.id === answer.memberId && <span class="badge">{t('thisMember')}</span>}
              </td>
              <td>{roleOf(member, answer)}</td>
              <td>{lagOf(member, answer)}</td>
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

function roleOf({ id, isLearner, isReachable }: MemberState, { leader }: MemberAnswer): string {
  if (!isReachable) return ''
  return id === leader ? t('leader') : isLearner ? t('learner') : t('follower')
}

function lagOf({ isReachable, progress }: MemberState, { raft }: MemberAnswer): string {
  if (!isReachable) return t('notReachable')
  if (progress === null) return ''
  const behind = raft.lastIndex - progress.match
  return behind <= 0 ? t('upToDate') : t('lagEntries', { count: behind })
}

function roundTripOf({ roundTripMs }: MemberState): string {
  return roundTripMs === null ? '' : t('milliseconds', { ms: Number(roundTripMs.toPrecision(2)) })
}

function Space({ answer }: { readonly answer: MemberAnswer }): JSX.Element {
  const { usedBytes, quotaBytes, keyCount, revision } = answer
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
