/** Copies a text, and says so for a moment. */

import { useSignal } from '@preact/signals'
import type { JSX } from 'preact'
import { t } from './texts.ts'

const SHOWN_MS = 1500

export function CopyButton({ text }: { readonly text: string }): JSX.Element | null {
  const isCopied = useSignal(false)
  // Browsers have it for pages that came over TLS or from this machine.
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
