/** Loads the users, roles and permissions that the logged-in user may see. */

import { member } from '../cluster-state.ts'
import { isAdministrator } from '../own-permissions.ts'
import { readRole, readRoles, ROOT_ROLE, type Role } from '../permissions.ts'
import { ask } from '../server.ts'
import type { Question } from '../ui/confirmation.tsx'

export interface User {
  readonly name: string
  readonly roles: readonly string[]
}

export interface Access {
  readonly users: readonly User[]
  readonly roles: readonly Role[]
}

/** Each makes a call below `v3/auth/`, and then reloads the page's data. */
export interface Changes {
  /** Resolves to false if it failed. The page shows the error. */
  readonly add: (path: string, request: object) => Promise<boolean>
  /** Asks first. */
  readonly remove: (question: Omit<Question, 'run'>, path: string, request: object) => void
}

export interface AccessProps {
  readonly access: Access
  /** Undefined if the user may not make changes. */
  readonly changes: Changes | undefined
}

export async function readAccess(): Promise<Access> {
  if (!isAdministrator.value) {
    const own = await userOf(member.value?.caller.user ?? '')
    return { users: [own], roles: await Promise.all(own.roles.map(readRole)) }
  }
  const [{ users = [] }, { roles = [] }] = await Promise.all([
    ask<{ users?: string[] }>('v3/auth/user/list', {}),
    ask<{ roles?: string[] }>('v3/auth/role/list', {}),
  ])
  return {
    users: await Promise.all(users.map(userOf)),
    roles: await Promise.all(roles.map(readRole)),
  }
}

/** The root role works even if it was never created. */
export function rolesOf({ roles }: Access, user: User): Role[] {
  const root = user.roles.includes(ROOT_ROLE) ? [{ name: ROOT_ROLE, permissions: [] }] : []
  return [...root, ...roles.filter(({ name }) => user.roles.includes(name))]
}

async function userOf(name: string): Promise<User> {
  return { name, roles: await readRoles(name) }
}
