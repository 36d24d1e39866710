/** Shows this member's Raft log, each follower's progress, and the recent elections. */

import type { JSX } from 'preact'
import type {
  FollowerProgress,
  MemberResponse,
  MemberState,
  ShownSnapshot,
} from '../../api-types.ts'
import { ConsoleLink } from '../ui/console-link.tsx'
import { member, nameOf } from '../cluster-state.ts'
import { durationText } from '../time-text.ts'
import { Page } from '../ui/page.tsx'
import { Clock } from '../ui/time.tsx'
import { number, sizeText } from '../language.ts'
import { t } from './texts.ts'

/** Shorter periods without a leader are not mentioned. */
const GAP_MS = 10

export function RaftPage(): JSX.Element | null {
  const response = member.value
  if (response === undefined) return null
  return (
    <Page title={t('raft')}>
      <section>
        <Log response={response} />
        <p class="quiet">{t('raftHelp')}</p>
      </section>
      <Followers response={response} />
      <Elections response={response} />
    </Page>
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
  const leader = response.members.find(({ id }) => id === response.leader)
  const followers = response.members.filter((one) => one !== leader)
  if (leader === undefined || followers.length === 0) return null
  if (followers.every(({ progress }) => progress === null)) {
    return (
      <p>
        {t('onlyLeader')} <ConsoleLink member={leader} />
      </p>
    )
  }
  return (
    <section>
      <h2>{t('followers', { name: nameOf(response, leader.id) })}</h2>
      <table class="cards">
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
          {followers.map((one) => (
            <Follower key={one.id} member={one} name={nameOf(response, one.id)} />
          ))}
        </tbody>
      </table>
    </section>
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
      <th scope="row" class="wide">
        {name}
      </th>
      <td class="number" data-label={t('match')}>
        {progress && number(progress.match)}
      </td>
      <td class="number" data-label={t('next')}>
        {progress && number(progress.next)}
      </td>
      <td class="number" data-label={t('inFlight')}>
        {progress && inFlightText(progress)}
      </td>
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
function Sent({ snapshot }: { readonly snapshot: ShownSnapshot }): JSX.Element {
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
      <table class="cards">
        <tbody>
          {response.raft.elections.map(({ time, term, leader, reason, withoutMs }) => (
            <tr key={term}>
              <td class="quiet">
                <Clock time={time} withSeconds />
              </td>
              <td>{t('leads', { name: nameOf(response, leader), term: String(term) })}</td>
              <td class="quiet wide">
                {t(`${reason}Reason`)}
                {withoutMs >= GAP_MS && ` ${t('without', { duration: durationText(withoutMs) })}`}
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
