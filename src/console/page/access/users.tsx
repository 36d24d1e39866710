/** Users and their roles. */

import type { JSX } from 'preact'
import { ROOT_ROLE } from '../permissions.ts'
import { t } from './texts.ts'
import type { Access, Change } from './access.ts'
import { Addition } from './addition.tsx'
import { Chip } from './chip.tsx'
import { Removal } from './removal.tsx'

interface UsersProps {
  readonly access: Access
  /** Undefined if the user may not make changes. */
  readonly change: Change | undefined
}

export function Users({ access: { users, roles }, change }: UsersProps): JSX.Element {
  const names = [...new Set([ROOT_ROLE, ...roles.map(({ name }) => name)])]
  return (
    <>
      <table>
        <tbody>
          {users.map(({ name, roles: own }) => (
            <tr key={name}>
              <th scope="row">{name}</th>
              <td class="chips">
                {own.length === 0 && <span class="quiet">{t('noRoles')}</span>}
                {own.map((role) => (
                  <Chip
                    key={role}
                    text={role}
                    onRevoke={change && (() => change('user/revoke', { name, role }))}
                  />
                ))}
                {change && (
                  <select
                    aria-label={t('grantRole')}
                    value=""
                    onChange={(event) =>
                      change('user/grant', { user: name, role: event.currentTarget.value })
                    }
                  >
                    <option value="">{t('grantRole')}…</option>
                    {names
                      .filter((role) => !own.includes(role))
                      .map((role) => (
                        <option key={role}>{role}</option>
                      ))}
                  </select>
                )}
              </td>
              <td class="number">
                {change && <Removal name={name} onRemove={() => change('user/delete', { name })} />}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
      {change && <Addition title={t('addUser')} path="user/add" hasPassword change={change} />}
    </>
  )
}
