/** Runs a form's action, one at a time, and keeps its error for the form to show. */

import { useTask } from '../keys/task.ts'

export interface Submission {
  readonly onSubmit: (event: SubmitEvent) => void
  readonly isBusy: boolean
  readonly error: unknown
}

export function useSubmission(run: (form: HTMLFormElement) => Promise<void>): Submission {
  const { isBusy, error, start } = useTask()
  const onSubmit = (event: SubmitEvent): void => {
    event.preventDefault()
    const form = event.currentTarget as HTMLFormElement
    start(() =>
      run(form).catch((thrown: unknown) => {
        // The error is rendered by the next frame, and may be below the window's edge.
        requestAnimationFrame(() => form.scrollIntoView({ block: 'nearest' }))
        throw thrown
      }),
    )
  }
  return { onSubmit, isBusy, error }
}
