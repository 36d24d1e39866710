/** Roles and their permissions. */

import type { JSX } from 'preact'
import { shown, toBase64 } from '../bytes.ts'
import { isOnPrefix, ROOT_ROLE, type Permission, type Role } from '../permissions.ts'
import { t } from './texts.ts'
import type { Change } from './access.ts'
import { Addition } from './addition.tsx'
import { Chip } from './chip.tsx'
import { NewPermission } from './new-permission.tsx'
import { Removal } from './removal.tsx'

interface RolesProps {
  readonly roles: readonly Role[]
  readonly change: Change | undefined
}

export function Roles({ roles, change }: RolesProps): JSX.Element {
  return (
    <>
      <table>
        <tbody>
          {roles.map(({ name, permissions }) => (
            <tr key={name}>
              <th scope="row">{name}</th>
              <td>
                <div class="chips">
                  {name === ROOT_ROLE ? (
                    <span>{t('everything')}</span>
                  ) : (
                    permissions.length === 0 && <span class="quiet">{t('noPermissions')}</span>
                  )}
                  {permissions.map((permission) => (
                    <Chip
                      key={`${permission.key} ${permission.rangeEnd}`}
                      text={`${t(permission.type)}: ${reachOf(permission)}`}
                      onRevoke={
                        change &&
                        (() =>
                          change('role/revoke', {
                            role: name,
                            key: toBase64(permission.key),
                            range_end: toBase64(permission.rangeEnd),
                          }))
                      }
                    />
                  ))}
                </div>
                {change && name !== ROOT_ROLE && <NewPermission role={name} change={change} />}
              </td>
              <td class="number">
                {change && (
                  <Removal name={name} onRemove={() => change('role/delete', { role: name })} />
                )}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
      {change && <Addition title={t('addRole')} path="role/add" change={change} />}
    </>
  )
}

function reachOf(permission: Permission): string {
  const [key, end] = [shown(permission.key), shown(permission.rangeEnd)]
  if (permission.rangeEnd === '') return key
  if (permission.rangeEnd === '\0')
    return permission.key === '\0' ? t('everyKey') : t('from', { key })
  return isOnPrefix(permission) ? `${key}…` : t('until', { key, end })
}
