/** Gives a role a right on a key, or on all that begin alike. */

import { useSignal } from '@preact/signals'
import type { JSX } from 'preact'
import { fromShown } from '../bytes.ts'
import { rightOf, type RightType } from '../rights.ts'
import { t } from '../texts.ts'
import type { Change } from './access.ts'

const RIGHT_TYPES: readonly RightType[] = ['READ', 'WRITE', 'READWRITE']

export function NewRight({
  role,
  change,
}: {
  readonly role: string
  readonly change: Change
}): JSX.Element {
  const type = useSignal<RightType>('READ')
  const key = useSignal('')
  const isPrefix = useSignal(true)
  const submit = (event: SubmitEvent): void => {
    event.preventDefault()
    const perm = rightOf(type.value, fromShown(key.value), isPrefix.value)
    change('role/grant', { name: role, perm })
    key.value = ''
  }
  return (
    <form class="inline" onSubmit={submit}>
      <select
        aria-label={t('rights')}
        value={type.value}
        onChange={(event) => (type.value = event.currentTarget.value as RightType)}
      >
        {RIGHT_TYPES.map((one) => (
          <option key={one} value={one}>
            {t(one)}
          </option>
        ))}
      </select>
      <input
        aria-label={t('mayOn')}
        placeholder="/"
        spellcheck={false}
        autocomplete="off"
        value={key.value}
        onInput={(event) => (key.value = event.currentTarget.value)}
      />
      <label class="check">
        <input
          type="checkbox"
          checked={isPrefix.value}
          onChange={(event) => (isPrefix.value = event.currentTarget.checked)}
        />
        {t('prefix')}
      </label>
      <button>{t('giveRight')}</button>
    </form>
  )
}
