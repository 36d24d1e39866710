/** Removes something after a question. */

import { useSignal } from '@preact/signals'
import type { JSX } from 'preact'
import { t } from '../texts.ts'

export function Removal({
  name,
  onRemove,
}: {
  readonly name: string
  readonly onRemove: () => void
}): JSX.Element {
  const isAsked = useSignal(false)
  if (isAsked.value) {
    return (
      <>
        {t('sureToRemove', { name })}{' '}
        <button type="button" class="danger primary" onClick={onRemove}>
          {t('remove')}
        </button>{' '}
        <button type="button" onClick={() => (isAsked.value = false)}>
          {t('cancel')}
        </button>
      </>
    )
  }
  return (
    <button type="button" class="link danger" onClick={() => (isAsked.value = true)}>
      {t('remove')}
    </button>
  )
}
