/** Who may do what, as the server tells it. */

import { endOfPrefix, fromBase64, toBase64, type Bytes } from './bytes.ts'
import { ask } from './server.ts'

export type RightType = 'READ' | 'WRITE' | 'READWRITE'

export interface Right {
  readonly type: RightType
  readonly key: Bytes
  /** Empty for the key alone, one zero byte for all from there on. */
  readonly rangeEnd: Bytes
}

export interface Role {
  readonly name: string
  readonly rights: readonly Right[]
}

/** Its holders may do everything. */
export const ROOT_ROLE = 'root'

export async function readRoles(user: string): Promise<string[]> {
  const { roles = [] } = await ask<{ roles?: string[] }>('v3/auth/user/get', { name: user })
  return roles
}

export async function readRole(name: string): Promise<Role> {
  const { perm = [] } = await ask<{
    perm?: { permType?: RightType; key?: string; range_end?: string }[]
  }>('v3/auth/role/get', { role: name })
  const rights = perm.map(({ permType = 'READ', key, range_end: end }) => ({
    type: permType,
    key: fromBase64(key),
    rangeEnd: fromBase64(end),
  }))
  return { name, rights }
}

/** The role that allows it, if one does; `roles` are those of one user. */
export function allowingRole(
  roles: readonly Role[],
  type: 'READ' | 'WRITE',
  key: Bytes,
): string | undefined {
  const isIn = (right: Right): boolean =>
    right.rangeEnd === ''
      ? key === right.key
      : key >= right.key && (right.rangeEnd === '\0' || key < right.rangeEnd)
  const allows = (right: Right): boolean => right.type.includes(type) && isIn(right)
  return roles.find(({ name, rights }) => name === ROOT_ROLE || rights.some(allows))?.name
}

/** Whether the right is on all keys that begin alike, as folders do. */
export function isOnPrefix({ key, rangeEnd }: Right): boolean {
  return rangeEnd === endOfPrefix(key) || (key === '\0' && rangeEnd === '\0')
}

export function rightOf(type: RightType, key: Bytes, isPrefix: boolean): object {
  const end = isPrefix ? { range_end: toBase64(endOfPrefix(key)) } : {}
  return { permType: type, key: toBase64(key === '' ? ('\0' as Bytes) : key), ...end }
}
