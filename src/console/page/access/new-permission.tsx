/** A form that grants a role a permission on a key or a prefix. */

import { useSignal } from '@preact/signals'
import type { JSX } from 'preact'
import { fromShown } from '../bytes.ts'
import { permissionOf, type PermissionType } from '../permissions.ts'
import { t } from './texts.ts'
import type { Change } from './access.ts'

const PERMISSION_TYPES: readonly PermissionType[] = ['READ', 'WRITE', 'READWRITE']

export function NewPermission({
  role,
  change,
}: {
  readonly role: string
  readonly change: Change
}): JSX.Element {
  const type = useSignal<PermissionType>('READ')
  const key = useSignal('')
  const isPrefix = useSignal(true)
  const submit = (event: SubmitEvent): void => {
    event.preventDefault()
    const perm = permissionOf(type.value, fromShown(key.value), isPrefix.value)
    change('role/grant', { name: role, perm })
    key.value = ''
  }
  return (
    <form class="inline" onSubmit={submit}>
      <select
        aria-label={t('permissions')}
        value={type.value}
        onChange={(event) => (type.value = event.currentTarget.value as PermissionType)}
      >
        {PERMISSION_TYPES.map((one) => (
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
      <button>{t('grantPermission')}</button>
    </form>
  )
}
