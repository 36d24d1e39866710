/** One of several things that somebody has. */

import type { JSX } from 'preact'
import { t } from '../texts.ts'

interface ChipProps {
  readonly text: string
  readonly onTake: (() => void) | undefined
}

export function Chip({ text, onTake }: ChipProps): JSX.Element {
  return (
    <span class="badge">
      {text}
      {onTake && (
        <button type="button" class="link" aria-label={`${t('take')}: ${text}`} onClick={onTake}>
          ×
        </button>
      )}
    </span>
  )
}
