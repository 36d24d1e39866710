/** The period of the History page: `since=10m`, `since=all`, or an ISO time in the address. */

import type { JSX } from 'preact'
import type { ChangesRequest } from '../../changes-types.ts'
import { linkTo, setParameters } from '../route.ts'
import { t } from './texts.ts'

const UNIT_MS: Readonly<Record<string, number>> = { s: 1e3, m: 60e3, h: 3600e3, d: 86_400e3 }
const CHOICES = [
  ['10m', 'lastMinutes'],
  ['1h', 'lastHour'],
  ['24h', 'lastDay'],
  ['all', 'allTime'],
] as const

export interface Period {
  /** The value of `since` in the address. */
  readonly name: string
  readonly request: Pick<ChangesRequest, 'withinMs' | 'since'>
}

/** Text that names no period means all history. */
export function periodOf(name: string): Period {
  const [, count, unit = ''] = /^([1-9]\d{0,5})([smhd])$/.exec(name) ?? []
  if (count !== undefined)
    return { name, request: { withinMs: Number(count) * (UNIT_MS[unit] ?? 0) } }
  const since = /^\d{4}-/.test(name) ? Date.parse(name) : NaN
  return since > 0 ? { name, request: { since } } : { name: 'all', request: {} }
}

interface ChoiceProps {
  readonly period: Period
  readonly folder: string | undefined
}

export function PeriodChoice({ period, folder }: ChoiceProps): JSX.Element {
  const choose = ({ currentTarget }: { readonly currentTarget: HTMLInputElement }): void => {
    const time = new Date(currentTarget.value)
    // While the year is typed, it passes through 0002, 0020 and 0202.
    if (time.getTime() > 0) setParameters({ since: time.toISOString() })
  }
  return (
    <>
      <div class="change-periods" role="group" aria-label={t('period')}>
        {CHOICES.map(([since, text]) => (
          <a
            key={since}
            href={linkTo('history', { folder, since })}
            aria-current={since === period.name ? 'true' : undefined}
          >
            {t(text)}
          </a>
        ))}
      </div>
      <label class="change-since">
        {t('since')}
        <input type="datetime-local" value={fieldText(period.request.since)} onChange={choose} />
      </label>
    </>
  )
}

function fieldText(time: number | undefined): string {
  if (time === undefined) return ''
  return new Date(time - new Date(time).getTimezoneOffset() * 60_000).toISOString().slice(0, 16)
}
