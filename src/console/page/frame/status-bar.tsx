/** The cluster's health in one sentence, above every page. */

import type { JSX } from 'preact'
import { member, now, silentSince } from '../cluster-state.ts'
import { linkTo } from '../route.ts'
import { clockText } from '../time-text.ts'
import { ConsoleLink, consoleOf } from '../ui/console-link.tsx'
import { healthOf, nameOf } from './health.ts'
import { t } from './texts.ts'

export function StatusBar(): JSX.Element {
  if (silentSince.value !== undefined) return <Silence since={silentSince.value} />
  if (member.value === undefined) return <p class="status" />
  const { level, text, values } = healthOf(member.value)
  return (
    <p class={`status ${level}`} role="status">
      <a href={linkTo('overview')}>{t(text, values)}</a>
    </p>
  )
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
