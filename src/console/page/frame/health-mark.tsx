/**
 * The health indicator on every page. Its tooltip has the summary, and it links to the overview.
 */

import type { JSX } from 'preact'
import type { MemberResponse } from '../../api-types.ts'
import { healthOf, type Health } from './health.ts'
import { usePolled } from '../polled.ts'
import { linkTo } from '../route.ts'
import { t } from '../texts.ts'

const POLL_MS = 5000
const SILENT: Health = { level: 'bad', text: 'silent' }

export function HealthMark(): JSX.Element | null {
  const { response, error } = usePolled<MemberResponse>('api/member', POLL_MS).value
  if (response === undefined && error === undefined) return null
  const { level, text, values } = response && error === undefined ? healthOf(response) : SILENT
  const sentence = t(text, values)
  return (
    <a class={`mark ${level}`} href={linkTo('overview')} title={sentence} aria-label={sentence} />
  )
}
