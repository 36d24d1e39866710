/** The keys that one user may read and write: the union of the permissions of the user's roles. */

import { keyRange, type KeyRange } from '../base/key-range.ts'
import type { Permission, PermissionType } from './auth-state.ts'
import { KeySet } from '../base/key-set.ts'

export type Access = 'read' | 'write'

export interface KeyPermissions {
  /** Whether the whole range may be read or written. */
  allow(access: Access, range: KeyRange): boolean
  readonly readable: KeySet
}

/** For administrators, and for everyone while authentication is off. */
export const ALL_PERMISSIONS: KeyPermissions = {
  allow: () => true,
  readable: new KeySet([{ type: 'all' }]),
}

export function keyPermissionsOf(permissions: readonly Permission[]): KeyPermissions {
  const sets = {
    read: keysBy(permissions, 'read'),
    write: keysBy(permissions, 'write'),
  }
  return { allow: (access, range) => sets[access].holds(range), readable: sets.read }
}

function keysBy(permissions: readonly Permission[], access: PermissionType): KeySet {
  return new KeySet(
    permissions
      .filter(({ type }) => type === access || type === 'read-write')
      .map(({ key, rangeEnd }) => keyRange(key, rangeEnd)),
  )
}
