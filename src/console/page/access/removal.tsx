/** A remove button that asks for confirmation. */

import { useSignal } from '@preact/signals'
import type { JSX } from 'preact'
import { t } from './texts.ts'

export function Removal({
  name,
  onRemove,
}: {
  readonly name: string
  readonly onRemove: () => void
}): JSX.Element {
  const isConfirming = useSignal(false)
  if (isConfirming.value) {
    return (
      <>
        {t('confirmRemove', { name })}{' '}
        <button type="button" class="danger primary" onClick={onRemove}>
          {t('remove')}
        </button>{' '}
        <button type="button" onClick={() => (isConfirming.value = false)}>
          {t('cancel')}
        </button>
      </>
    )
  }
  return (
    <button type="button" class="link danger" onClick={() => (isConfirming.value = true)}>
      {t('remove')}
    </button>
  )
}
