/** Lists folders within the user's permissions. */

import type { FolderResponse, FolderRequest } from '../api-types.ts'
import { toBase64 } from './bytes.ts'
import { isOnPrefix, readRole, readRoles, ROOT_ROLE, type Permission } from './permissions.ts'
import { ask } from './server.ts'
import { user } from './session.ts'

export function askFolder(request: FolderRequest): Promise<FolderResponse> {
  return ask<FolderResponse>('api/folder', request)
}

/** Returns the prefixes that the user may search, in base64. */
export async function searchablePlaces(): Promise<string[]> {
  if (user.value === '') return ['']
  const roles = await readRoles(user.value)
  if (roles.includes(ROOT_ROLE)) return ['']
  const permissions = await readablePermissions(roles)
  return permissions.filter(isOnPrefix).map(({ key }) => (key === '\0' ? '' : toBase64(key)))
}

async function readablePermissions(names: readonly string[]): Promise<Permission[]> {
  const roles = await Promise.all(names.map(readRole))
  return roles.flatMap(({ permissions }) => permissions).filter(({ type }) => type !== 'WRITE')
}
