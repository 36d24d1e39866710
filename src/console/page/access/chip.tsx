/** A removable tag for one role or permission. */

import type { JSX } from 'preact'
import { t } from './texts.ts'

interface ChipProps {
  readonly text: string
  readonly onRevoke: (() => void) | undefined
}

export function Chip({ text, onRevoke }: ChipProps): JSX.Element {
  return (
    <span class="badge">
      {text}
      {onRevoke && (
        <button type="button" class="link" aria-label={`${t('take')}: ${text}`} onClick={onRevoke}>
          ×
        </button>
      )}
    </span>
  )
}
