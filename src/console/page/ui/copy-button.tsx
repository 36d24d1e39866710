/** A button that copies a text and briefly confirms it. */

import { useSignal } from '@preact/signals'
import type { JSX } from 'preact'
import { t } from '../texts.ts'

const SHOWN_MS = 1500

export function CopyButton({ text }: { readonly text: string }): JSX.Element | null {
  const isCopied = useSignal(false)
  // Browsers offer the clipboard only to pages served over TLS or from localhost.
  const clipboard = navigator.clipboard as Clipboard | undefined
  if (clipboard === undefined) return null
  const copy = async (): Promise<void> => {
    await clipboard.writeText(text)
    isCopied.value = true
    setTimeout(() => (isCopied.value = false), SHOWN_MS)
  }
  return (
    <button type="button" class="link" onClick={() => void copy()}>
      {isCopied.value ? t('copied') : t('copy')}
    </button>
  )
}
