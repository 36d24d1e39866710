/** Asks before a change, runs it, and stays open with the error if it fails. */

import { useSignal } from '@preact/signals'
import type { ComponentChildren, JSX } from 'preact'
import { writeBlocker } from '../cluster-state.ts'
import { userSignal } from '../session.ts'
import { t } from '../texts.ts'
import { Dialog } from './dialog.tsx'
import { Problem } from './problem.tsx'
import { WriteWarning } from './write-warning.tsx'

export interface Question {
  readonly title: string
  /** Explains the consequences. */
  readonly body?: ComponentChildren
  /** The label of the button that confirms. */
  readonly action: string
  readonly run: () => Promise<unknown>
}

const pending = userSignal<Question | undefined>(undefined)

export function confirmChange(question: Question): void {
  pending.value = question
}

export function Confirmation(): JSX.Element | null {
  return pending.value ? <Form key={pending.value} question={pending.value} /> : null
}

function Form({ question }: { readonly question: Question }): JSX.Element {
  const error = useSignal<unknown>(undefined)
  const isRunning = useSignal(false)
  const close = (): void => {
    if (pending.value === question) pending.value = undefined
  }
  const run = (): void => {
    isRunning.value = true
    question.run().then(close, (thrown: unknown) => {
      error.value = thrown
      isRunning.value = false
    })
  }
  return (
    <Dialog label={question.title} onClose={close}>
      <h2>{question.title}</h2>
      {question.body !== undefined && <div class="stack">{question.body}</div>}
      <WriteWarning />
      <Problem error={error.value} />
      <p class="actions end">
        <button type="button" autofocus onClick={close}>
          {t('cancel')}
        </button>
        <button
          type="button"
          class="danger primary"
          disabled={isRunning.value || writeBlocker.value !== undefined}
          onClick={run}
        >
          {question.action}
        </button>
      </p>
    </Dialog>
  )
}
