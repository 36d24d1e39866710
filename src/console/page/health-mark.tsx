/** How the cluster is, on every page: a mark with its sentence, which leads to the overview. */

import type { JSX } from 'preact'
import type { MemberAnswer } from '../answers.ts'
import { healthOf, type Health } from './health.ts'
import { usePolled } from './polled.ts'
import { linkTo } from './route.ts'
import { t } from './texts.ts'

const POLL_MS = 5000
const SILENT: Health = { level: 'bad', text: 'silent' }

export function HealthMark(): JSX.Element | null {
  const { answer, error } = usePolled<MemberAnswer>('api/member', POLL_MS).value
  if (answer === undefined && error === undefined) return null
  const { level, text, values } = answer && error === undefined ? healthOf(answer) : SILENT
  const sentence = t(text, values)
  return (
    <a class={`mark ${level}`} href={linkTo('overview')} title={sentence} aria-label={sentence} />
  )
}
