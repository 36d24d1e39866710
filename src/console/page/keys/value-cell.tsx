/** A value on one line of a table. */

import type { JSX } from 'preact'
import type { KeyDetails } from '../../api-types.ts'
import { sizeText } from '../language.ts'
import { excerptOf } from './excerpt.ts'
import { t } from './texts.ts'

/** Values from this size on show it. */
const LARGE_BYTES = 1024

interface ValueCellProps {
  readonly details: KeyDetails
  readonly isTabStop: boolean
  /** Undefined if the user may not write the key. */
  readonly onEdit: (() => void) | undefined
}

export function ValueCell({ details, isTabStop, onEdit }: ValueCellProps): JSX.Element {
  const { isBinary, text } = excerptOf(details)
  const { size } = details
  const note = isBinary
    ? t('binary', { size: sizeText(size) })
    : size === 0
      ? t('empty')
      : size >= LARGE_BYTES && sizeText(size)
  const content = (
    <>
      {text !== '' && <span class="excerpt">{text}</span>}
      {note && <span class="note">{note}</span>}
    </>
  )
  if (onEdit === undefined || isBinary) return <span class="cell">{content}</span>
  return (
    <button
      type="button"
      class="cell"
      title={t('edit')}
      tabIndex={isTabStop ? 0 : -1}
      onClick={onEdit}
    >
      {content}
    </button>
  )
}
