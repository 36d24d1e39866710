/** Roles and their rights on keys. */

import type { JSX } from 'preact'
import { shown, toBase64 } from '../bytes.ts'
import { isOnPrefix, ROOT_ROLE, type Right, type Role } from '../rights.ts'
import { t } from '../texts.ts'
import type { Change } from './access.ts'
import { Addition } from './addition.tsx'
import { Chip } from './chip.tsx'
import { NewRight } from './new-right.tsx'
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
          {roles.map(({ name, rights }) => (
            <tr key={name}>
              <th scope="row">{name}</th>
              <td>
                <div class="chips">
                  {name === ROOT_ROLE ? (
                    <span>{t('everything')}</span>
                  ) : (
                    rights.length === 0 && <span class="quiet">{t('noRights')}</span>
                  )}
                  {rights.map((right) => (
                    <Chip
                      key={`${right.key} ${right.rangeEnd}`}
                      text={`${t(right.type)}: ${reachOf(right)}`}
                      onTake={
                        change &&
                        (() =>
                          change('role/revoke', {
                            role: name,
                            key: toBase64(right.key),
                            range_end: toBase64(right.rangeEnd),
                          }))
                      }
                    />
                  ))}
                </div>
                {change && name !== ROOT_ROLE && <NewRight role={name} change={change} />}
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

function reachOf(right: Right): string {
  const [key, end] = [shown(right.key), shown(right.rangeEnd)]
  if (right.rangeEnd === '') return key
  if (right.rangeEnd === '\0') return right.key === '\0' ? t('everyKey') : t('from', { key })
  return isOnPrefix(right) ? `${key}…` : t('until', { key, end })
}
