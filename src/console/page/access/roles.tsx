/** Roles and their permissions. */

import type { JSX } from 'preact'
import { shown, toBase64 } from '../bytes.ts'
import { isOnPrefix, ROOT_ROLE, type Permission, type Role } from '../permissions.ts'
import { t } from './texts.ts'
import type { AccessProps } from './access.ts'
import { Addition } from './addition.tsx'
import { ChipRow } from './chip-row.tsx'
import { Chip } from './chip.tsx'
import { NewPermission } from './new-permission.tsx'

export function Roles({ access, changes }: AccessProps): JSX.Element {
  return (
    <>
      <table class="cards access">
        <tbody>
          {access.roles.map((role) => (
            <Row key={role.name} role={role} access={access} changes={changes} />
          ))}
        </tbody>
      </table>
      {changes && <Addition title={t('addRole')} path="role/add" changes={changes} />}
    </>
  )
}

function Row({ role, access, changes }: AccessProps & { readonly role: Role }): JSX.Element {
  const { name } = role
  // The server lists one permission for root, which cannot be revoked.
  const permissions = name === ROOT_ROLE ? [] : role.permissions
  const names = access.users.filter(({ roles }) => roles.includes(name)).map((user) => user.name)
  const body = names.length === 0 ? t('unaffected') : t('affected', { names: names.join(', ') })
  const revoke = (permission: Permission): void => {
    const title = t('confirmTakePermission', { permission: permissionText(permission), role: name })
    const range = { key: toBase64(permission.key), range_end: toBase64(permission.rangeEnd) }
    changes?.remove({ title, body, action: t('take') }, 'role/revoke', { role: name, ...range })
  }
  const remove = (): void => {
    const title = t('confirmRemoveRole', { name })
    changes?.remove({ title, body, action: t('remove') }, 'role/delete', { role: name })
  }
  return (
    <ChipRow name={name} onRemove={changes && remove}>
      {permissions.length === 0 && (
        <span class="quiet">{t(name === ROOT_ROLE ? 'everything' : 'noPermissions')}</span>
      )}
      {permissions.map((permission) => (
        <Chip
          key={`${permission.key} ${permission.rangeEnd}`}
          text={permissionText(permission)}
          onRevoke={changes && (() => revoke(permission))}
        />
      ))}
      {changes && name !== ROOT_ROLE && <NewPermission role={role} changes={changes} />}
    </ChipRow>
  )
}

function permissionText(permission: Permission): string {
  return `${t(permission.type)}: ${reachOf(permission)}`
}

function reachOf(permission: Permission): string {
  const key = shown(permission.key)
  const end = shown(permission.rangeEnd)
  if (permission.rangeEnd === '') return key
  if (permission.rangeEnd === '\0')
    return permission.key <= '\0' ? t('everyKey') : t('from', { key })
  return isOnPrefix(permission) ? `${key}…` : t('until', { key, end })
}
