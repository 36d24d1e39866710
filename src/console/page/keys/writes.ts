/** Runs the user's changes to keys, and confirms each with an offer to undo it. */

import { signal, useSignal } from '@preact/signals'
import type { Bytes } from '../bytes.ts'
import { writeBlocker } from '../cluster-state.ts'
import { showToast } from '../ui/toast.tsx'
import { openUndo } from '../undo/undo-button.tsx'
import { t } from './texts.ts'

export interface Write {
  readonly isBusy: boolean
  /** A write is running, or none can succeed right now. */
  readonly isBlocked: boolean
  readonly error: unknown
  /** Does nothing while blocked, so that a key press cannot do what the button would not. */
  readonly run: (write: () => Promise<void>) => void
}

/** The key or folder that is known to have changed last. Tables reload when this is set. */
export const lastChange = signal<{ readonly name: Bytes } | undefined>(undefined)

export function useWrite(): Write {
  const isBusy = useSignal(false)
  const error = useSignal<unknown>(undefined)
  const isBlocked = (): boolean => isBusy.value || writeBlocker.value !== undefined
  const run = (write: () => Promise<void>): void => {
    if (isBlocked()) return
    isBusy.value = true
    error.value = undefined
    write()
      .catch((thrown: unknown) => (error.value = thrown))
      .finally(() => (isBusy.value = false))
  }
  return { isBusy: isBusy.value, isBlocked: isBlocked(), error: error.value, run }
}

/** Offers Undo for `revisions`. Pass none for keys with leases, which Undo leaves alone. */
export function announce(
  text: string,
  name: Bytes,
  revisions: readonly number[],
  isFolder = false,
): void {
  lastChange.value = { name }
  const run = (): void => openUndo({ name, isFolder, revisions })
  showToast(revisions.length > 0 ? { text, action: { label: t('undo'), run } } : { text })
}
