/** The bar above every page, with the cluster's health in one sentence. */

import type { JSX } from 'preact'
import { member, now, silentSince } from '../cluster-state.ts'
import { linkTo, route } from '../route.ts'
import { clockText } from '../time-text.ts'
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

/** Links to the current view on each of the other members. */
function Silence({ since }: { readonly since: number }): JSX.Element {
  const known = member.value
  const others = (known?.members ?? []).flatMap(({ id, name, clientUrls }) => {
    const url = clientUrls.find((one) => /^https?:/.test(one))
    return id === known?.memberId || url === undefined ? [] : [{ name, url }]
  })
  const time = clockText(since, now.peek())
  return (
    <p class="status bad" role="alert">
      <span>
        {known ? t('silentSince', { name: nameOf(known, known.memberId), time }) : t('silent')}
        {others.length > 0 && ` ${t('continueAt')}`}
        {others.map(({ name, url }) => (
          <a key={url} class="button" href={`${url}/ui/${currentLink()}`}>
            {name}
          </a>
        ))}
      </span>
    </p>
  )
}

function currentLink(): string {
  return linkTo(route.value.page, Object.fromEntries(route.value.parameters))
}
