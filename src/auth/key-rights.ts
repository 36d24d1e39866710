/** The keys that one user may read and write: the union of the permissions of the user's roles. */

import { keyRange, type KeyRange } from '../base/key-range.ts'
import type { Permission, PermissionType } from './auth-state.ts'
import { KeySet } from '../base/key-set.ts'

export type Right = 'read' | 'write'

export interface KeyRights {
  /** Whether the whole range may be read or written. */
  allow(right: Right, range: KeyRange): boolean
}

/** For administrators, and for everyone while authentication is off. */
export const ALL_RIGHTS: KeyRights = { allow: () => true }

export function rightsBy(permissions: readonly Permission[]): KeyRights {
  const sets = {
    read: keysBy(permissions, 'read'),
    write: keysBy(permissions, 'write'),
  }
  return { allow: (right, range) => sets[right].holds(range) }
}

function keysBy(permissions: readonly Permission[], right: PermissionType): KeySet {
  return new KeySet(
    permissions
      .filter(({ type }) => type === right || type === 'read-write')
      .map(({ key, rangeEnd }) => keyRange(key, rangeEnd)),
  )
}
