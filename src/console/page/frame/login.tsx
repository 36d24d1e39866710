/** The login form: in place of the page at first, and above it when a session has expired. */

import { useSignal } from '@preact/signals'
import type { JSX } from 'preact'
import { logIn } from '../server.ts'
import { logOut, user } from '../session.ts'
import { Dialog } from '../ui/dialog.tsx'
import { focused } from '../ui/focused.ts'
import { Problem } from '../ui/problem.tsx'
import { t } from './texts.ts'

export function Login(): JSX.Element {
  return (
    <div class="login card">
      <h1>{t('logIn')}</h1>
      <p class="quiet">{t('loginAsked')}</p>
      <Form />
    </div>
  )
}

/** The page stays mounted below, and its requests continue after the login. */
export function LoginDialog(): JSX.Element {
  return (
    <Dialog label={t('logIn')} onClose={() => undefined}>
      <h2>{t('logIn')}</h2>
      <p class="quiet">{t('sessionExpired')}</p>
      <Form />
    </Dialog>
  )
}

function Form(): JSX.Element {
  const problem = useSignal<unknown>(undefined)
  const isWaiting = useSignal(false)
  const [name, password] = [useSignal(user.value), useSignal('')]
  const isResuming = user.value !== ''
  const submit = (event: SubmitEvent): void => {
    event.preventDefault()
    problem.value = undefined
    isWaiting.value = true
    logIn(name.value, password.value)
      .catch((error: unknown) => (problem.value = error))
      .finally(() => (isWaiting.value = false))
  }
  return (
    <form class="stack" onSubmit={submit}>
      <label>
        {t('userName')}
        <input
          autocomplete="username"
          required
          readOnly={isResuming}
          value={name.value}
          ref={isResuming ? null : focused}
          onInput={(event) => (name.value = event.currentTarget.value)}
        />
      </label>
      <label>
        {t('password')}
        <input
          type="password"
          autocomplete="current-password"
          autofocus={isResuming}
          onInput={(event) => (password.value = event.currentTarget.value)}
        />
      </label>
      <Problem error={problem.value} />
      <p class="actions end">
        {isResuming && (
          <button type="button" onClick={logOut}>
            {t('logOut')}
          </button>
        )}
        <button class="primary" aria-busy={isWaiting.value}>
          {t('logIn')}
        </button>
      </p>
    </form>
  )
}
