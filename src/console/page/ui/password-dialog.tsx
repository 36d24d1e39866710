/** The dialog that sets a password: one's own, another user's, or root's first. */

import type { ComponentChildren, JSX } from 'preact'
import { writeBlocker } from '../cluster-state.ts'
import { t } from '../texts.ts'
import { Dialog } from './dialog.tsx'
import { Problem } from './problem.tsx'
import { useSubmission } from './submission.ts'
import { WriteWarning } from './write-warning.tsx'

/** The server refuses a longer one, because bcrypt would ignore the rest. */
const PASSWORD_BYTES_MAX = 72

interface PasswordDialogProps {
  readonly title: string
  /** The label of the button that confirms; Save by default. */
  readonly action?: string
  /** The labels of the new password and its repetition, if not the usual ones. */
  readonly labels?: readonly [string, string]
  readonly needsOld?: boolean
  readonly run: (password: string, old: string) => Promise<void>
  readonly onClose: () => void
  /** Explains the consequences. */
  readonly children?: ComponentChildren
}

/** Throws if the server would refuse the password. */
export function checkPassword(password: string): void {
  if (new TextEncoder().encode(password).length > PASSWORD_BYTES_MAX)
    throw new Error(t('passwordTooLong'))
}

export function PasswordDialog(props: PasswordDialogProps): JSX.Element {
  const { title, labels = [t('newPassword'), t('repeatedPassword')], onClose } = props
  const { onSubmit, isBusy, error } = useSubmission(async (form) => {
    const fields = new FormData(form)
    const password = fields.get('password') as string
    if (password !== fields.get('repeated')) throw new Error(t('passwordsDiffer'))
    checkPassword(password)
    await props.run(password, (fields.get('old') as string | null) ?? '')
    onClose()
  })
  return (
    <Dialog label={title} onClose={onClose}>
      <h2>{title}</h2>
      {props.children}
      <form class="stack" onSubmit={onSubmit}>
        {props.needsOld && <Field name="old" label={t('oldPassword')} />}
        <Field name="password" label={labels[0]} />
        <Field name="repeated" label={labels[1]} />
        <WriteWarning />
        <Problem error={error} />
        <p class="actions end">
          <button type="button" onClick={onClose}>
            {t('cancel')}
          </button>
          <button class="primary" aria-busy={isBusy} disabled={writeBlocker.value !== undefined}>
            {props.action ?? t('save')}
          </button>
        </p>
      </form>
    </Dialog>
  )
}

function Field({ name, label }: { readonly name: string; readonly label: string }): JSX.Element {
  const autocomplete = name === 'old' ? 'current-password' : 'new-password'
  return (
    <label>
      {label}
      <input type="password" name={name} required autocomplete={autocomplete} />
    </label>
  )
}
