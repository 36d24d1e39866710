/** The number of keys, and how much of the quota they use. */

import type { JSX } from 'preact'
import { member } from '../cluster-state.ts'
import { binarySizeText } from '../language.ts'
import { keyCount } from '../texts.ts'
import { t } from './texts.ts'

export function Database(): JSX.Element | null {
  if (member.value === undefined) return null
  const { usedBytes, quotaBytes, revision } = member.value
  const used = binarySizeText(usedBytes)
  const quota = binarySizeText(quotaBytes)
  return (
    <p class="database quiet">
      <span>{keyCount(member.value.keyCount)}</span>
      <span>{t('revision', { revision: String(revision) })}</span>
      <span>{quotaBytes > 0 ? t('ofQuota', { used, quota }) : used}</span>
    </p>
  )
}
