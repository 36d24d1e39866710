/** The menu's link, and the dialog, with which users change their own password. */

import { useSignal } from '@preact/signals'
import type { JSX } from 'preact'
import { useCommands } from '../commands.ts'
import { ask, logIn } from '../server.ts'
import { user } from '../session.ts'
import { Dialog } from '../ui/dialog.tsx'
import { Problem } from '../ui/problem.tsx'
import { showToast } from '../ui/toast.tsx'
import { t } from './texts.ts'

const FIELDS = ['oldPassword', 'newPassword', 'repeatedPassword'] as const

export function OwnPassword(): JSX.Element {
  const isOpen = useSignal(false)
  const open = (): void => void (isOpen.value = true)
  useCommands(() => [{ title: t('changePassword'), run: open }])
  return (
    <>
      <button type="button" class="link own-password" onClick={open}>
        {t('changePassword')}
      </button>
      {isOpen.value && <PasswordDialog onClose={() => (isOpen.value = false)} />}
    </>
  )
}

function PasswordDialog({ onClose }: { readonly onClose: () => void }): JSX.Element {
  const problem = useSignal<unknown>(undefined)
  const isWaiting = useSignal(false)
  const submit = (event: SubmitEvent): void => {
    event.preventDefault()
    if (isWaiting.value) return
    isWaiting.value = true
    change(new FormData(event.currentTarget as HTMLFormElement))
      .then(onClose, (error: unknown) => (problem.value = error))
      .finally(() => (isWaiting.value = false))
  }
  return (
    <Dialog label={t('changePassword')} onClose={onClose}>
      <h2>{t('changePassword')}</h2>
      <form class="stack" onSubmit={submit}>
        {FIELDS.map((name) => (
          <label key={name}>
            {t(name)}
            <input
              type="password"
              name={name}
              required
              autocomplete={name === 'oldPassword' ? 'current-password' : 'new-password'}
            />
          </label>
        ))}
        <Problem error={problem.value} />
        <p class="actions end">
          <button type="button" onClick={onClose}>
            {t('cancel')}
          </button>
          <button class="primary" aria-busy={isWaiting.value}>
            {t('save')}
          </button>
        </p>
      </form>
    </Dialog>
  )
}

async function change(form: FormData): Promise<void> {
  const [old, password = '', repeated] = FIELDS.map((name) => form.get(name) as string)
  if (password !== repeated) throw new Error(t('passwordsDiffer'))
  const name = user.value
  await ask('v3/login/changepw', { name, old_password: old, password })
  // The change has ended this session's token.
  await logIn(name, password)
  showToast({ text: t('passwordChanged') })
}
