/** Changes users and roles, and finds out what happened if a response is lost. */

import { isInDoubt, pause } from '../guarded-write.ts'
import { ask, logIn } from '../server.ts'
import { t } from './texts.ts'

const ATTEMPTS = 3
/** A repeated call gets one of these errors if the first one took effect. */
const ALREADY_DONE = /already exists|not found|not granted/

/** Makes a call below `v3/auth/`. Each of them can be repeated without harm. */
export async function changeAccess(path: string, request: object): Promise<void> {
  const isRemoval = /(delete|revoke)$/.test(path)
  for (let attempt = 1; ; attempt++, await pause()) {
    try {
      return void (await ask(`v3/auth/${path}`, request))
    } catch (error) {
      const [reason] = ALREADY_DONE.exec(String(error)) ?? []
      if (attempt > 1 && reason !== undefined && isRemoval !== (reason === 'already exists')) return
      if (!isInDoubt(error)) throw error
      if (attempt === ATTEMPTS) throw new Error(t('accessUnknown'))
    }
  }
}

/** The change ends this session's token, so only a login can show whether it took effect. */
export async function changeOwnPassword(
  path: string,
  request: { readonly name: string; readonly password: string; readonly old_password?: string },
): Promise<void> {
  const isLost = await ask(path, request).then(
    () => false,
    (error: unknown) => isInDoubt(error) || Promise.reject(error as Error),
  )
  await logIn(request.name, request.password).catch((error: unknown) => {
    throw isLost ? new Error(t(isInDoubt(error) ? 'passwordUnknown' : 'notApplied')) : error
  })
}
