/** The diagnosis in one sentence, above every page: the first finding, or that there is none. */

import { useComputed } from '@preact/signals'
import type { JSX } from 'preact'
import type { MemberResponse } from '../../api-types.ts'
import { member, nameOf, now, silentSince } from '../cluster-state.ts'
import { diagnosis, useDiagnosisPoll } from '../diagnosis.ts'
import { findingText } from '../overview/findings.tsx'
import { linkTo } from '../route.ts'
import { clockText } from '../time-text.ts'
import { ConsoleLink, consoleOf } from '../ui/console-link.tsx'
import { t } from './texts.ts'

const LEVELS = { healthy: 'good', unknown: 'warn', warning: 'warn', critical: 'bad' } as const

export function StatusBar(): JSX.Element {
  const user = useComputed(() => member.value?.caller.user).value
  // Each user gets a poll of their own, because root's findings name folders and clients.
  return user === undefined ? <Verdict /> : <PolledVerdict key={user} />
}

function PolledVerdict(): JSX.Element {
  useDiagnosisPoll()
  return <Verdict />
}

function Verdict(): JSX.Element {
  if (silentSince.value !== undefined) return <Silence since={silentSince.value} />
  const { response, error } = diagnosis.value
  const state = member.value
  if (state === undefined || (response ?? error) === undefined) return <p class="status" />
  const { health = 'unknown', findings = [] } = (error === undefined && response) || {}
  const [first, ...others] = findings
  const summary = health === 'healthy' ? healthyText(state) : t('unknownHealth')
  return (
    <p class={`status ${LEVELS[health]}`} role="status">
      <a href={linkTo('overview')}>
        {first ? findingText(first) : summary}
        {others.length > 0 && <b> {t('moreFindings', { count: others.length })}</b>}
      </a>
    </p>
  )
}

function healthyText(state: MemberResponse): string {
  const { members, leader, standby, isStandby } = state
  const lagMs = standby?.lagMs
  if (typeof lagMs === 'number') return t('standbyInStep', { seconds: Math.ceil(lagMs / 1000) })
  if (isStandby) return t('standby')
  if (members.length === 1) return t('healthyAlone')
  // The state is polled more often than the diagnosis, so it shows an election first.
  if (leader === '') return t('electing')
  return t('healthy', { leader: nameOf(state, leader), count: members.length })
}

function Silence({ since }: { readonly since: number }): JSX.Element {
  const known = member.value
  const others = known?.members.filter((one) => one.id !== known.memberId && consoleOf(one)) ?? []
  const time = clockText(since, now.peek())
  return (
    <p class="status bad" role="alert">
      <span>
        {known ? t('silentSince', { name: nameOf(known, known.memberId), time }) : t('silent')}
        {others.length > 0 && ` ${t('continueAt')}`}
        {others.map((other) => (
          <ConsoleLink key={other.id} member={other} />
        ))}
      </span>
    </p>
  )
}
