/** Shows users, roles and permissions. Non-administrators see only their own. */

import { useSignal } from '@preact/signals'
import type { JSX } from 'preact'
import { useLoaded } from '../loaded.ts'
import { isAdministrator, isAuthEnabled } from '../own-permissions.ts'
import { ask } from '../server.ts'
import { IS_READ_ONLY } from '../shell-mode.ts'
import { Page } from '../ui/page.tsx'
import { PollStatus } from '../ui/poll-status.tsx'
import { WriteWarning } from '../ui/write-warning.tsx'
import { readAccess, type Access, type Changes } from './access.ts'
import { LoginsOff } from './logins-off.tsx'
import { PermissionCheck } from './permission-check.tsx'
import { confirmRemoval } from './removal.tsx'
import { Roles } from './roles.tsx'
import { t } from './texts.ts'
import { Users } from './users.tsx'

export function AccessPage(): JSX.Element {
  const access = useSignal<Access | undefined>(undefined)
  const error = useSignal<unknown>(undefined)
  const reload = async (): Promise<Access> => (access.value = await readAccess())
  useLoaded(async () => void (await reload()), error, [isAdministrator.value])
  const add: Changes['add'] = async (path, request) => {
    await ask(`v3/auth/${path}`, request)
    // The change is made, so a failed reload is the page's error and not the form's.
    error.value = await reload().then(
      () => undefined,
      (thrown: unknown) => thrown,
    )
  }
  const allowed: Changes = {
    add,
    remove: (removal) => access.value && confirmRemoval(removal, access.value, { reload, add }),
  }
  const changes = isAdministrator.value && !IS_READ_ONLY ? allowed : undefined
  const known = access.value
  return (
    <Page title={t('access')}>
      {changes && <WriteWarning />}
      <PollStatus of={{ response: known, error: error.value }} />
      {known && (
        <>
          {!isAuthEnabled.value && <LoginsOff access={known} reload={reload} />}
          {!isAdministrator.value && <p class="scope">{t('ownOnly')}</p>}
          {known.users.length > 0 && <PermissionCheck access={known} />}
          <section>
            <h2>{t('users')}</h2>
            <Users access={known} changes={changes} />
          </section>
          <section>
            <h2>{t('roles')}</h2>
            <Roles access={known} changes={changes} />
          </section>
          <p class="quiet">{t('accessHelp')}</p>
        </>
      )}
    </Page>
  )
}
