/** Users, roles and permissions as plain data, the form that a checkpoint stores. */

import { type Fields, isCount, isFlag, isListOf, isObject, isText, isTexts } from '../base/field.ts'
import type { Key } from '../base/key.ts'

export type PermissionType = 'read' | 'write' | 'read-write'

/** A permission on a key range, in etcd's form. Revoking it requires exactly the same range. */
export interface Permission {
  readonly type: PermissionType
  readonly key: Key
  readonly rangeEnd: Key
}

export interface UserState {
  readonly name: string
  /** A bcrypt hash; empty if the user cannot log in with a password. */
  readonly passwordHash: string
  /** The user was created without a password and cannot be given one. */
  readonly noPassword: boolean
  /** In byte order. */
  readonly roles: readonly string[]
  /** The auth revision at which the user was created or the password last changed. */
  readonly credentialRevision: number
}

export interface RoleState {
  readonly name: string
  /** Sorted by key. */
  readonly permissions: readonly Permission[]
}

export interface AuthState {
  readonly enabled: boolean
  readonly revision: number
  readonly users: readonly UserState[]
  readonly roles: readonly RoleState[]
}

export const INITIAL_AUTH_STATE: AuthState = { enabled: false, revision: 1, users: [], roles: [] }

/** Validates a state that was read from disk or received from another member. */
export function isAuthState(value: unknown): value is AuthState {
  return isObject<AuthState>(value, ({ enabled, revision, users, roles }) => {
    return (
      isFlag(enabled) &&
      isCount(revision) &&
      isListOf<UserState>(users, isUser) &&
      isListOf<RoleState>(roles, isRole)
    )
  })
}

function isUser({ name, passwordHash, noPassword, ...rest }: Fields<UserState>): boolean {
  const { roles, credentialRevision } = rest
  return (
    isText(name, Infinity) &&
    isText(passwordHash, Infinity) &&
    isFlag(noPassword) &&
    isCount(credentialRevision) &&
    isTexts(roles)
  )
}

function isRole({ name, permissions }: Fields<RoleState>): boolean {
  return isText(name, Infinity) && isListOf<Permission>(permissions, isPermission)
}

function isPermission({ type, key, rangeEnd }: Fields<Permission>): boolean {
  const isType = type === 'read' || type === 'write' || type === 'read-write'
  return isType && isText(key, Infinity) && isText(rangeEnd, Infinity)
}

/** Rises with each change of users. Every change raises the auth revision, except `auth enable`. */
export function orderOfUsers({
  revision,
  enabled,
}: Pick<AuthState, 'revision' | 'enabled'>): number {
  return 2 * revision + (enabled ? 1 : 0)
}
