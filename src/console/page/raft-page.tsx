/** The Raft log as this member has it, and for a leader as its followers have it. */

import type { JSX } from 'preact'
import type { FollowerProgress, MemberAnswer, MemberState, SnapshotProgress } from '../answers.ts'
import { ConsoleLink } from './console-link.tsx'
import { nameOf } from './health.ts'
import { usePolled } from './polled.ts'
import { Problem } from './problem.tsx'
import { number, sizeText, t } from './texts.ts'

const POLL_MS = 1000
/** A time without a leader that is worth a word. */
const GAP_MS = 10

export function RaftPage(): JSX.Element {
  const { answer, error } = usePolled<MemberAnswer>('api/member', POLL_MS).value
  return (
    <div class="page">
      <Problem error={error} />
      {answer && <Log answer={answer} />}
      {answer && <Followers answer={answer} />}
      <p class="quiet">{t('raftHelp')}</p>
      {answer && <Elections answer={answer} />}
    </div>
  )
}

function Log({ answer }: { readonly answer: MemberAnswer }): JSX.Element {
  const { raft, term, memberId } = answer
  const facts = [
    [t('member'), nameOf(answer, memberId)],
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

function Followers({ answer }: { readonly answer: MemberAnswer }): JSX.Element | null {
  const followers = answer.members.filter(({ id }) => id !== answer.memberId)
  if (followers.length === 0) return null
  if (answer.leader !== answer.memberId) {
    if (answer.leader === '') return null
    const [url = ''] = answer.members.find(({ id }) => id === answer.leader)?.clientUrls ?? []
    return (
      <p>
        {t('onlyLeader')} <ConsoleLink url={url} page="raft" text={nameOf(answer, answer.leader)} />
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
          <Follower key={member.id} member={member} name={nameOf(answer, member.id)} />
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

/** The total is an estimate, which nobody is to see passed. */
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

function Elections({ answer }: { readonly answer: MemberAnswer }): JSX.Element {
  return (
    <section>
      <h2>{t('elections')}</h2>
      <table>
        <tbody>
          {answer.raft.elections.map(({ time, term, leader, reason, withoutMs }) => (
            <tr key={term}>
              <td class="quiet">{new Date(time).toLocaleString()}</td>
              <td>{t('leads', { name: nameOf(answer, leader), term: String(term) })}</td>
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
