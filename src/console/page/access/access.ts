/** Loads the users, roles and permissions that the logged-in user may see. */

import { readRole, readRoles, type Role } from '../permissions.ts'
import { ask, ServerError } from '../server.ts'
import { user } from '../session.ts'

const PERMISSION_DENIED = 7

export interface User {
  readonly name: string
  readonly roles: readonly string[]
}

export interface Access {
  readonly users: readonly User[]
  readonly roles: readonly Role[]
  readonly isAdministrator: boolean
}

/** Makes an auth API call, then reloads the page's data or shows the error. */
export type Change = (path: string, request: object) => void

export async function readAccess(): Promise<Access> {
  try {
    const [{ users = [] }, { roles = [] }] = await Promise.all([
      ask<{ users?: string[] }>('v3/auth/user/list', {}),
      ask<{ roles?: string[] }>('v3/auth/role/list', {}),
    ])
    return {
      users: await Promise.all(users.map(userOf)),
      roles: await Promise.all(roles.map(readRole)),
      isAdministrator: true,
    }
  } catch (error) {
    if (!(error instanceof ServerError && error.code === PERMISSION_DENIED)) throw error
    const own = await userOf(user.value)
    return {
      users: [own],
      roles: await Promise.all(own.roles.map(readRole)),
      isAdministrator: false,
    }
  }
}

async function userOf(name: string): Promise<User> {
  return { name, roles: await readRoles(name) }
}
