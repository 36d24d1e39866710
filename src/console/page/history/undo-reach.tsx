/** Says how far back the history goes, and with it Undo. */

import type { JSX } from 'preact'
import { member, now } from '../cluster-state.ts'
import { agoText, clockText } from '../time-text.ts'
import { t } from './texts.ts'

export function UndoReach(): JSX.Element | null {
  const oldest = member.value?.oldest
  if (oldest === undefined) return null
  if (oldest === null) return <span class="quiet">{t('reachesStart')}</span>
  const { revision, time } = oldest
  const text =
    time === null
      ? t('reachesRevision', { revision: String(revision) })
      : t('reachesTime', { time: clockText(time, now.value), ago: agoText(time, now.value) })
  return <span class="quiet">{text}</span>
}
