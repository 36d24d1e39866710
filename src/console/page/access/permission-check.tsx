/** A form that responses "Can ann write the key /a/b?" */

import { useSignal } from '@preact/signals'
import type { JSX } from 'preact'
import { fromShown } from '../bytes.ts'
import { allowingRole } from '../permissions.ts'
import { user } from '../session.ts'
import { t } from './texts.ts'
import type { Access } from './access.ts'

export function PermissionCheck({ access }: { readonly access: Access }): JSX.Element {
  const { users, roles } = access
  const name = useSignal(user.value)
  const type = useSignal<'READ' | 'WRITE'>('READ')
  const key = useSignal('')
  const own = users.find((one) => one.name === name.value)?.roles ?? []
  const known = own.map(
    (role) => roles.find((one) => one.name === role) ?? { name: role, permissions: [] },
  )
  const role = allowingRole(known, type.value, fromShown(key.value))
  return (
    <div class="card">
      <div class="choice">
        <label>
          {t('mayAsk')}
          <select value={name.value} onChange={(event) => (name.value = event.currentTarget.value)}>
            {users.map((one) => (
              <option key={one.name}>{one.name}</option>
            ))}
          </select>
        </label>
        <label>
          {t('permissions')}
          <select
            value={type.value}
            onChange={(event) => (type.value = event.currentTarget.value as 'READ' | 'WRITE')}
          >
            <option value="READ">{t('READ')}</option>
            <option value="WRITE">{t('WRITE')}</option>
          </select>
        </label>
        <label>
          {t('mayOn')}
          <input
            value={key.value}
            spellcheck={false}
            autocomplete="off"
            onInput={(event) => (key.value = event.currentTarget.value)}
          />
        </label>
      </div>
      {key.value !== '' && (
        <strong class={role === undefined ? 'kind deletedAt' : 'kind createdAt'} role="status">
          {role === undefined ? t('mayNo') : t('mayYes', { role })}
        </strong>
      )}
    </div>
  )
}
