/** Asks before a change, runs it, and stays open with the error if it fails. */

import { useSignal } from '@preact/signals'
import type { ComponentChildren, JSX } from 'preact'
import { writeBlocker } from '../cluster-state.ts'
import { userSignal } from '../session.ts'
import { t } from '../texts.ts'
import { Dialog } from './dialog.tsx'
import { Problem } from './problem.tsx'
import { WriteWarning } from './write-warning.tsx'

export interface Prompt {
  readonly title: string
  /** Explains the consequences. */
  readonly body?: ComponentChildren
  /** Without it, the dialog only informs. */
  readonly action?: {
    readonly label: string
    readonly isReady?: () => boolean
    /** Resolves to the prompt that follows, if any. */
    readonly run: () => Promise<Prompt | undefined>
  }
}

const pending = userSignal<Prompt | undefined>(undefined)

/** Keys and leases go through `confirmWrite`, which calls this. */
export function showPrompt(prompt: Prompt): void {
  pending.value = prompt
}

export function Confirmation(): JSX.Element | null {
  return pending.value ? <Form key={pending.value} prompt={pending.value} /> : null
}

function Form({ prompt }: { readonly prompt: Prompt }): JSX.Element {
  const { title, body, action } = prompt
  const error = useSignal<unknown>(undefined)
  const isRunning = useSignal(false)
  const mayRun = (): boolean =>
    !isRunning.value && writeBlocker.value === undefined && action?.isReady?.() !== false
  const close = (): void => void (pending.value = undefined)
  // The user may close the dialog while the change runs, and must still learn that it failed.
  const replace = (next: Prompt | undefined): void => {
    if ((pending.value ?? prompt) === prompt) pending.value = next
  }
  const submit = (event: Event): void => {
    event.preventDefault()
    if (action === undefined || !mayRun()) return
    isRunning.value = true
    error.value = undefined
    action.run().then(replace, (thrown: unknown) => {
      error.value = thrown
      isRunning.value = false
      if (pending.value !== prompt) replace({ title, body: <Problem error={thrown} /> })
    })
  }
  return (
    <Dialog label={title} onClose={close}>
      <h2>{title}</h2>
      <form class="stack" onSubmit={submit}>
        {body}
        {action && <WriteWarning />}
        <Problem error={error.value} />
        <p class="actions end">
          <button type="button" autofocus onClick={close}>
            {t(action && !isRunning.value ? 'cancel' : 'close')}
          </button>
          {action && (
            <button
              class="danger primary"
              disabled={!mayRun()}
              // The second half of a double click must not confirm the next prompt.
              onClick={(event) => event.detail > 1 && event.preventDefault()}
            >
              {action.label}
            </button>
          )}
        </p>
      </form>
    </Dialog>
  )
}
