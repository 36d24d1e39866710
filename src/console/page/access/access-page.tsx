/** Shows users, roles and permissions. Non-administrators see only their own. */

import { useSignal } from '@preact/signals'
import type { JSX } from 'preact'
import { useLoaded } from '../loaded.ts'
import { Problem } from '../ui/problem.tsx'
import { ask } from '../server.ts'
import { IS_READ_ONLY } from '../shell-mode.ts'
import { t } from './texts.ts'
import { readAccess, type Access, type Change } from './access.ts'
import { PermissionCheck } from './permission-check.tsx'
import { Roles } from './roles.tsx'
import { Users } from './users.tsx'

export function AccessPage(): JSX.Element {
  const access = useSignal<Access | undefined>(undefined)
  const error = useSignal<unknown>(undefined)
  const load = async (): Promise<void> => {
    access.value = await readAccess()
  }
  const onError = (thrown: unknown): void => void (error.value = thrown)
  useLoaded(load, error, [])
  const change: Change = (path, request) => {
    error.value = undefined
    ask(`v3/auth/${path}`, request).then(load).catch(onError)
  }
  const known = access.value
  const mayChange = known?.isAdministrator === true && !IS_READ_ONLY
  return (
    <div class="page">
      <p class="quiet">{t('accessHelp')}</p>
      <Problem error={error.value} />
      {known && (
        <>
          <PermissionCheck access={known} />
          <section>
            <h2>{t(known.isAdministrator ? 'users' : 'ownPermissions')}</h2>
            <Users access={known} change={mayChange ? change : undefined} />
          </section>
          <section>
            <h2>{t('roles')}</h2>
            <Roles roles={known.roles} change={mayChange ? change : undefined} />
          </section>
        </>
      )}
    </div>
  )
}
