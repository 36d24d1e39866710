/** The login form. The token is kept only in this tab's memory. */

import { useSignal } from '@preact/signals'
import type { JSX } from 'preact'
import { focused } from '../ui/focused.ts'
import { Problem } from '../ui/problem.tsx'
import { logIn } from '../server.ts'
import { t } from '../texts.ts'

export function Login(): JSX.Element {
  const problem = useSignal<unknown>(undefined)
  const [name, password] = [useSignal(''), useSignal('')]
  const submit = (event: SubmitEvent): void => {
    event.preventDefault()
    problem.value = undefined
    logIn(name.value, password.value).catch((error: unknown) => (problem.value = error))
  }
  return (
    <form class="login card" onSubmit={submit}>
      <h1>{t('logIn')}</h1>
      <p>{t('loginAsked')}</p>
      <label>
        {t('userName')}
        <input
          autocomplete="username"
          required
          ref={focused}
          onInput={(event) => (name.value = event.currentTarget.value)}
        />
      </label>
      <label>
        {t('password')}
        <input
          type="password"
          autocomplete="current-password"
          onInput={(event) => (password.value = event.currentTarget.value)}
        />
      </label>
      <Problem error={problem.value} />
      <button class="primary">{t('logIn')}</button>
    </form>
  )
}
