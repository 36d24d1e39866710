/** Says that a view which is too costly to follow is old, and offers to load it again. */

import type { JSX } from 'preact'
import { member } from '../cluster-state.ts'
import { t } from '../texts.ts'

interface OldNoticeProps {
  /** The revision at which the view was read. */
  readonly revision: number
  readonly onRefresh: () => void
}

export function OldNotice({ revision, onRefresh }: OldNoticeProps): JSX.Element | null {
  if ((member.value?.revision ?? 0) <= revision) return null
  return (
    <p class="scope">
      {t('mayBeOld')}{' '}
      <button type="button" class="link" onClick={onRefresh}>
        {t('refresh')}
      </button>
    </p>
  )
}
