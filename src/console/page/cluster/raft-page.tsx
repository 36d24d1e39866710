/** Shows this member's Raft log and, on the leader, each follower's progress. */

import type { JSX } from 'preact'
import type {
  FollowerProgress,
  MemberResponse,
  MemberState,
  SnapshotProgress,
} from '../../api-types.ts'
import { ConsoleLink } from '../ui/console-link.tsx'
import { nameOf } from '../frame/health.ts'
import { usePolled } from '../polled.ts'
import { Problem } from '../ui/problem.tsx'
import { number, sizeText } from '../language.ts'
import { t } from './texts.ts'

const POLL_MS = 1000
/** Shorter periods without a leader are not mentioned. */
const GAP_MS = 10

export function RaftPage(): JSX.Element {
  const { response, error } = usePolled<MemberResponse>('api/member', POLL_MS).value
  return (
    <div class="page">
      <Problem error={error} />
      {response && <Log response={response} />}
      {response && <Followers response={response} />}
      <p class="quiet">{t('raftHelp')}</p>
      {response && <Elections response={response} />}
    </div>
  )
}

function Log({ response }: { readonly response: MemberResponse }): JSX.Element {
  const { raft, term, memberId } = response
  const facts = [
    [t('member'), nameOf(response, memberId)],
    [t('role'), roleText(raft.role)],
    [t('term'), String(term)],
    [t('commit'), number(raft.commit)],
    [t('applied'), number(raft.applied)],
    [t('logRange'), `${number(raft.firstIndex)} – ${number(raft.lastIndex)}`],
  ] as const
  return (
    <dl class="numbers">
      {facts.map(([name, value]) => (
        <div key={name} class="card">
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  )
}

function Followers({ response }: { readonly response: MemberResponse }): JSX.Element | null {
  const followers = response.members.filter(({ id }) => id !== response.memberId)
  if (followers.length === 0) return null
  if (response.leader !== response.memberId) {
    if (response.leader === '') return null
    const [url = ''] = response.members.find(({ id }) => id === response.leader)?.clientUrls ?? []
    return (
      <p>
        {t('onlyLeader')}{' '}
        <ConsoleLink url={url} page="raft" text={nameOf(response, response.leader)} />
      </p>
    )
  }
  return (
    <table>
      <thead>
        <tr>
          <th>{t('member')}</th>
          <th class="number">{t('match')}</th>
          <th class="number">{t('next')}</th>
          <th class="number">{t('inFlight')}</th>
          <th>{t('state')}</th>
        </tr>
      </thead>
      <tbody>
        {followers.map((member) => (
          <Follower key={member.id} member={member} name={nameOf(response, member.id)} />
        ))}
      </tbody>
    </table>
  )
}

function Follower({
  member: { isReachable, progress, snapshot },
  name,
}: {
  readonly member: MemberState
  readonly name: string
}): JSX.Element {
  return (
    <tr class={isReachable ? undefined : 'absent'}>
      <td>{name}</td>
      <td class="number">{progress && number(progress.match)}</td>
      <td class="number">{progress && number(progress.next)}</td>
      <td class="number">{progress && inFlightText(progress)}</td>
      <td>
        {isReachable ? progress?.state.replace('State', '') : t('notReachable')}
        {snapshot === null
          ? progress?.isPaused === true && isReachable && ` (${t('paused')})`
          : isReachable && <Sent snapshot={snapshot} />}
      </td>
    </tr>
  )
}

function inFlightText({ inFlight, inFlightBytes }: FollowerProgress): string {
  return inFlight === 0 ? '0' : `${number(inFlight)} (${sizeText(inFlightBytes)})`
}

/** The total is an estimate, so the progress is capped at it. */
function Sent({ snapshot }: { readonly snapshot: SnapshotProgress }): JSX.Element {
  const { totalBytes } = snapshot
  const sentBytes = Math.min(snapshot.sentBytes, totalBytes)
  const text = t('sent', { sent: sizeText(sentBytes), total: sizeText(totalBytes) })
  return (
    <span class="space">
      <progress value={sentBytes} max={Math.max(totalBytes, 1)} aria-label={text} />
      <span class="quiet">{text}</span>
    </span>
  )
}

function Elections({ response }: { readonly response: MemberResponse }): JSX.Element {
  return (
    <section>
      <h2>{t('elections')}</h2>
      <table>
        <tbody>
          {response.raft.elections.map(({ time, term, leader, reason, withoutMs }) => (
            <tr key={term}>
              <td class="quiet">{new Date(time).toLocaleString()}</td>
              <td>{t('leads', { name: nameOf(response, leader), term: String(term) })}</td>
              <td>
                {t(`${reason}Reason`)}
                {withoutMs >= GAP_MS && ` ${t('without', { ms: Math.round(withoutMs) })}`}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  )
}

function roleText(role: string): string {
  if (role === 'leader' || role === 'candidate' || role === 'pre-candidate') return t(role)
  return t('follower')
}
