/** Lists folders within the user's permissions. */

import type { FolderResponse, FolderEntry, FolderRequest } from '../api-types.ts'
import { toBase64 } from './bytes.ts'
import { isOnPrefix, readRole, readRoles, ROOT_ROLE, type Permission } from './permissions.ts'
import { ask, ServerError, user } from './server.ts'

const PERMISSION_DENIED = 7

/** Users who cannot read every key see their readable prefixes as the top-level folders. */
export async function askFolder(request: FolderRequest): Promise<FolderResponse> {
  try {
    return await ask<FolderResponse>('api/folder', request)
  } catch (error) {
    const isDenied = error instanceof ServerError && error.code === PERMISSION_DENIED
    if (!isDenied || (request.prefix ?? '') !== '' || user.value === '') throw error
    return ownFolders()
  }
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

async function ownFolders(): Promise<FolderResponse> {
  const permissions = await readablePermissions(await readRoles(user.value))
  const entries = await Promise.all(permissions.map(entryOf))
  const known = entries.filter((entry) => entry !== undefined)
  const count = known.reduce((sum, entry) => sum + (entry.count ?? 1), 0)
  return { revision: 0, count, entries: known, next: null }
}

/** Returns undefined for a permission on a range that is not a prefix. */
async function entryOf(permission: Permission): Promise<FolderEntry | undefined> {
  const key = toBase64(permission.key)
  if (permission.rangeEnd === '') return { key }
  if (!isOnPrefix(permission)) return undefined
  const { count } = await ask<FolderResponse>('api/folder', { prefix: key, limit: 1 })
  return { key, count }
}
