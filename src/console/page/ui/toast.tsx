/** Short confirmations in a corner. They outlive the page that showed them. */

import type { JSX } from 'preact'
import { useCommands } from '../commands.ts'
import { userSignal } from '../session.ts'
import { t } from '../texts.ts'

export interface Toast {
  readonly text: string
  /** A button such as Undo. The command palette offers it too. */
  readonly action?: { readonly label: string; readonly run: () => void }
}

const SHOWN_MS = 6000
const SHOWN_WITH_ACTION_MS = 30_000
const TOASTS_MAX = 3

const toasts = userSignal<readonly Toast[]>([])

/** Returns a function that removes the toast early. */
export function showToast(toast: Toast): () => void {
  toasts.value = [...toasts.value, toast].slice(-TOASTS_MAX)
  setTimeout(() => dismiss(toast), toast.action ? SHOWN_WITH_ACTION_MS : SHOWN_MS)
  return () => dismiss(toast)
}

export function Toasts(): JSX.Element {
  useCommands(() =>
    toasts.value.flatMap((toast) =>
      toast.action ? [{ title: toast.action.label, hint: toast.text, run: () => act(toast) }] : [],
    ),
  )
  return (
    <div class="toasts" role="status">
      {toasts.value.map((toast) => (
        <div key={toast} class="toast">
          <span>{toast.text}</span>
          {toast.action && (
            <button type="button" onClick={() => act(toast)}>
              {toast.action.label}
            </button>
          )}
          <button type="button" class="link" aria-label={t('close')} onClick={() => dismiss(toast)}>
            ×
          </button>
        </div>
      ))}
    </div>
  )
}

function act(toast: Toast): void {
  dismiss(toast)
  toast.action?.run()
}

function dismiss(toast: Toast): void {
  toasts.value = toasts.value.filter((one) => one !== toast)
}
