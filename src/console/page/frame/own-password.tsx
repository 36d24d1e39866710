/** The menu's link, and the dialog, with which users change their own password. */

import { useSignal } from '@preact/signals'
import type { JSX } from 'preact'
import { changeOwnPassword } from '../access/auth-calls.ts'
import { useCommands } from '../commands.ts'
import { user } from '../session.ts'
import { PasswordDialog } from '../ui/password-dialog.tsx'
import { showToast } from '../ui/toast.tsx'
import { t } from './texts.ts'

export function OwnPassword(): JSX.Element {
  const isOpen = useSignal(false)
  const open = (): void => void (isOpen.value = true)
  useCommands(() => [{ title: t('changePassword'), run: open }])
  return (
    <>
      <button type="button" class="link own-password" onClick={open}>
        {t('changePassword')}
      </button>
      {isOpen.value && (
        <PasswordDialog
          title={t('changePassword')}
          needsOld
          run={change}
          onClose={() => (isOpen.value = false)}
        />
      )}
    </>
  )
}

async function change(password: string, old: string): Promise<void> {
  await changeOwnPassword('v3/login/changepw', { name: user.value, old_password: old, password })
  showToast({ text: t('passwordChanged') })
}
