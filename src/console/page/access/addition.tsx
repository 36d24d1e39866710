/** A form that adds a user or a role. */

import { useSignal } from '@preact/signals'
import type { JSX } from 'preact'
import { t } from './texts.ts'
import type { Changes } from './access.ts'

interface AdditionProps {
  readonly title: string
  readonly path: string
  readonly hasPassword?: boolean
  readonly changes: Changes
}

export function Addition({
  title,
  path,
  hasPassword = false,
  changes,
}: AdditionProps): JSX.Element {
  const name = useSignal('')
  const password = useSignal('')
  const submit = (event: SubmitEvent): void => {
    event.preventDefault()
    const request = { name: name.value, ...(hasPassword && { password: password.value }) }
    void changes.add(path, request).then((isAdded) => isAdded && (name.value = password.value = ''))
  }
  return (
    <form class="inline" onSubmit={submit}>
      <input
        required
        aria-label={title}
        placeholder={t('name')}
        autocomplete="off"
        value={name.value}
        onInput={(event) => (name.value = event.currentTarget.value)}
      />
      {hasPassword && (
        <input
          required
          type="password"
          aria-label={t('password')}
          placeholder={t('password')}
          autocomplete="new-password"
          value={password.value}
          onInput={(event) => (password.value = event.currentTarget.value)}
        />
      )}
      <button>{title}</button>
    </form>
  )
}
