/**
 * A naive model of authentication: lists of facts, searched linearly. It checks a request's
 * permissions key by key.
 */

import { keyRange, rangeContains, type KeyRange } from '../../../src/base/key-range.ts'
import type { Key } from '../../../src/base/key.ts'
import type { Permission } from '../../../src/auth/auth-state.ts'

interface Granted extends Permission {
  readonly role: string
}

export type Command =
  | { readonly type: 'enable' | 'disable' }
  | { readonly type: 'addUser' | 'deleteUser' | 'changePassword'; readonly user: string }
  | { readonly type: 'addRole' | 'deleteRole'; readonly role: string }
  | { readonly type: 'grantRole' | 'revokeRole'; readonly user: string; readonly role: string }
  | {
      readonly type: 'grantPermission' | 'revokePermission'
      readonly role: string
      readonly permission: Permission
    }

export class NaiveAuth {
  enabled = false
  revision = 1
  users: string[] = []
  roles: string[] = []
  memberships: { readonly user: string; readonly role: string }[] = []
  permissions: Granted[] = []

  /** Returns the error's name, or undefined. */
  run(command: Command): string | undefined {
    const problem = this.#problemWith(command)
    if (problem === undefined && this.#change(command)) this.revision++
    return problem
  }

  /** Whether every requested key in the range is allowed. */
  allows(user: string, right: 'read' | 'write', range: KeyRange, keys: readonly Key[]): boolean {
    if (!this.enabled || this.#has(user, 'root')) return true
    const allowed = this.permissions
      .filter(
        ({ role, type }) => this.#has(user, role) && (type === right || type === 'read-write'),
      )
      .map(({ key, rangeEnd }) => keyRange(key, rangeEnd))
    return keys
      .filter((key) => rangeContains(range, key))
      .every((key) => allowed.some((one) => rangeContains(one, key)))
  }

  #has(user: string, role: string): boolean {
    return this.memberships.some((one) => one.user === user && one.role === role)
  }

  #problemWith(command: Command): string | undefined {
    const { enabled, users, roles } = this
    switch (command.type) {
      case 'enable':
        if (enabled) return undefined
        if (!users.includes('root')) return 'root-user-not-exist'
        return this.#has('root', 'root') ? undefined : 'root-role-not-exist'
      case 'disable':
        return undefined
      case 'addUser':
        if (command.user === '') return 'user-empty'
        return users.includes(command.user) ? 'user-already-exists' : undefined
      case 'deleteUser':
        if (enabled && command.user === 'root') return 'invalid-auth-management'
        return users.includes(command.user) ? undefined : 'user-not-found'
      case 'changePassword':
        return users.includes(command.user) ? undefined : 'user-not-found'
      case 'addRole':
        if (command.role === '') return 'role-empty'
        return roles.includes(command.role) ? 'role-already-exists' : undefined
      case 'deleteRole':
        if (enabled && command.role === 'root') return 'invalid-auth-management'
        return roles.includes(command.role) ? undefined : 'role-not-found'
      case 'grantRole':
        if (!users.includes(command.user)) return 'user-not-found'
        return ['root', ...roles].includes(command.role) ? undefined : 'role-not-found'
      case 'revokeRole':
        if (enabled && command.user === 'root' && command.role === 'root') {
          return 'invalid-auth-management'
        }
        if (!users.includes(command.user)) return 'user-not-found'
        return this.#has(command.user, command.role) ? undefined : 'role-not-granted'
      case 'grantPermission': {
        const { key, rangeEnd } = command.permission
        const isValid = key !== '' && (rangeEnd === '' || rangeEnd === '\0' || key < rangeEnd)
        if (!isValid) return 'invalid-auth-management'
        return roles.includes(command.role) ? undefined : 'role-not-found'
      }
      case 'revokePermission':
        if (!roles.includes(command.role)) return 'role-not-found'
        return this.permissions.some((one) => isSame(one, command))
          ? undefined
          : 'permission-not-granted'
    }
  }

  /** Returns whether the command increases the auth revision. */
  #change(command: Command): boolean {
    switch (command.type) {
      case 'enable':
        this.enabled = true
        return false
      case 'disable': {
        const wasEnabled = this.enabled
        this.enabled = false
        return wasEnabled
      }
      case 'addUser':
        this.users.push(command.user)
        return true
      case 'deleteUser':
        this.users = this.users.filter((user) => user !== command.user)
        this.memberships = this.memberships.filter(({ user }) => user !== command.user)
        return true
      case 'changePassword':
        return true
      case 'addRole':
        this.roles.push(command.role)
        return true
      case 'deleteRole':
        this.roles = this.roles.filter((role) => role !== command.role)
        this.permissions = this.permissions.filter(({ role }) => role !== command.role)
        this.memberships = this.memberships.filter(({ role }) => role !== command.role)
        return true
      case 'grantRole':
        if (this.#has(command.user, command.role)) return false
        this.memberships.push(command)
        return true
      case 'revokeRole':
        this.memberships = this.memberships.filter(
          ({ user, role }) => user !== command.user || role !== command.role,
        )
        return true
      case 'grantPermission':
        this.permissions = this.permissions.filter((one) => !isSame(one, command))
        this.permissions.push({ role: command.role, ...command.permission })
        return true
      case 'revokePermission':
        this.permissions = this.permissions.filter((one) => !isSame(one, command))
        return true
    }
  }
}

function isSame(
  one: Granted,
  { role, permission }: { readonly role: string; readonly permission: Permission },
): boolean {
  const { key, rangeEnd } = permission
  return one.role === role && one.key === key && one.rangeEnd === rangeEnd
}
