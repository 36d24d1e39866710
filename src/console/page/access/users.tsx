/** Users and their roles. */

import { useSignal } from '@preact/signals'
import type { JSX } from 'preact'
import { ROOT_ROLE } from '../permissions.ts'
import { t } from './texts.ts'
import type { AccessProps, User } from './access.ts'
import { Addition } from './addition.tsx'
import { ChipRow } from './chip-row.tsx'
import { Chip } from './chip.tsx'

export function Users({ access, changes }: AccessProps): JSX.Element {
  return (
    <>
      <table class="cards access">
        <tbody>
          {access.users.map((user) => (
            <Row key={user.name} user={user} access={access} changes={changes} />
          ))}
        </tbody>
      </table>
      {changes && <Addition title={t('addUser')} path="user/add" hasPassword changes={changes} />}
    </>
  )
}

function Row({ user, access, changes }: AccessProps & { readonly user: User }): JSX.Element {
  const { name, roles } = user
  const others = [...new Set([ROOT_ROLE, ...access.roles.map((role) => role.name)])].filter(
    (role) => !roles.includes(role),
  )
  const revoke = (role: string): void => {
    const question = { title: t('confirmTakeRole', { role, name }), action: t('take') }
    changes?.remove({ ...question, body: t('affected', { names: name }) }, 'user/revoke', {
      name,
      role,
    })
  }
  const remove = (): void => {
    const question = { title: t('confirmRemoveUser', { name }), action: t('remove') }
    changes?.remove({ ...question, body: t('removeUserHelp', { name }) }, 'user/delete', { name })
  }
  return (
    <ChipRow name={name} onRemove={changes && remove}>
      {roles.length === 0 && <span class="quiet">{t('noRoles')}</span>}
      {roles.map((role) => (
        <Chip key={role} text={role} onRevoke={changes && (() => revoke(role))} />
      ))}
      {changes && others.length > 0 && (
        <RoleGrant
          roles={others}
          grant={(role) => changes.add('user/grant', { user: name, role })}
        />
      )}
    </ChipRow>
  )
}

interface RoleGrantProps {
  readonly roles: readonly string[]
  readonly grant: (role: string) => Promise<boolean>
}

/** Choosing a role does not grant it yet, because an arrow key is enough to choose one. */
function RoleGrant({ roles, grant }: RoleGrantProps): JSX.Element {
  const chosen = useSignal('')
  return (
    <>
      <select
        aria-label={t('grantRole')}
        value={chosen.value}
        onChange={(event) => (chosen.value = event.currentTarget.value)}
      >
        <option value="">{t('grantRole')}…</option>
        {roles.map((role) => (
          <option key={role} value={role}>
            {role}
          </option>
        ))}
      </select>
      {chosen.value !== '' && (
        <button
          type="button"
          onClick={() => void grant(chosen.value).then(() => (chosen.value = ''))}
        >
          {t('grantRole')}
        </button>
      )}
    </>
  )
}
