/** Loads the users, roles and permissions that the logged-in user may see. */

import { member } from '../cluster-state.ts'
import { isAdministrator } from '../own-permissions.ts'
import { readRole, readRoles, ROOT_ROLE, type Role } from '../permissions.ts'
import { ask } from '../server.ts'

export interface User {
  readonly name: string
  readonly roles: readonly string[]
}

export interface Access {
  readonly users: readonly User[]
  readonly roles: readonly Role[]
  /** The users who cannot be given a password. Only an administrator knows them. */
  readonly passwordless: readonly string[]
}

/** A call below `v3/auth/` that takes something away. */
export interface Removal {
  readonly path: string
  readonly request: object
  /** The label of the button that confirms. */
  readonly action: string
  /** Returns the dialog's title and then its paragraphs, or undefined if the subject is gone. */
  readonly describe: (access: Access) => readonly [string, ...string[]] | undefined
}

/** Each makes a call below `v3/auth/`, and then reloads the page's data. */
export interface Changes {
  /** The caller shows the error. */
  readonly add: (path: string, request: object) => Promise<void>
  /** Asks first. */
  readonly remove: (removal: Removal) => void
}

export interface AccessProps {
  readonly access: Access
  /** Undefined if the user may not make changes. */
  readonly changes: Changes | undefined
}

export async function readAccess(): Promise<Access> {
  if (!isAdministrator.value) {
    const own = await userOf(member.value?.caller.user ?? '')
    return { users: [own], roles: await Promise.all(own.roles.map(readRole)), passwordless: [] }
  }
  const [{ users = [] }, { roles = [] }, { users: passwordless = [] }] = await Promise.all([
    ask<{ users?: string[] }>('v3/auth/user/list', {}),
    ask<{ roles?: string[] }>('v3/auth/role/list', {}),
    ask<{ users?: string[] }>('v3/login/passwordless', {}),
  ])
  return {
    users: await Promise.all(users.map(userOf)),
    roles: await Promise.all(roles.map(readRole)),
    passwordless,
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
