/** Folders as the user may see them. */

import type { FolderAnswer, FolderEntry, FolderQuestion } from '../answers.ts'
import { toBase64 } from './bytes.ts'
import { isOnPrefix, readRole, readRoles, ROOT_ROLE, type Right } from './rights.ts'
import { ask, ServerError, user } from './server.ts'

const PERMISSION_DENIED = 7

/** Users who may not read everything see what they may in the place of the first folders. */
export async function askFolder(question: FolderQuestion): Promise<FolderAnswer> {
  try {
    return await ask<FolderAnswer>('api/folder', question)
  } catch (error) {
    const isDenied = error instanceof ServerError && error.code === PERMISSION_DENIED
    if (!isDenied || (question.prefix ?? '') !== '' || user.value === '') throw error
    return ownFolders()
  }
}

/** What may be searched, as prefixes in base64. */
export async function searchablePlaces(): Promise<string[]> {
  if (user.value === '') return ['']
  const roles = await readRoles(user.value)
  if (roles.includes(ROOT_ROLE)) return ['']
  const rights = await readableRights(roles)
  return rights.filter(isOnPrefix).map(({ key }) => (key === '\0' ? '' : toBase64(key)))
}

async function readableRights(names: readonly string[]): Promise<Right[]> {
  const roles = await Promise.all(names.map(readRole))
  return roles.flatMap(({ rights }) => rights).filter(({ type }) => type !== 'WRITE')
}

async function ownFolders(): Promise<FolderAnswer> {
  const rights = await readableRights(await readRoles(user.value))
  const entries = await Promise.all(rights.map(entryOf))
  const known = entries.filter((entry) => entry !== undefined)
  const count = known.reduce((sum, entry) => sum + (entry.count ?? 1), 0)
  return { revision: 0, count, entries: known, next: null }
}

/** Undefined for rights on a range that is no folder. */
async function entryOf(right: Right): Promise<FolderEntry | undefined> {
  const key = toBase64(right.key)
  if (right.rangeEnd === '') return { key }
  if (!isOnPrefix(right)) return undefined
  const { count } = await ask<FolderAnswer>('api/folder', { prefix: key, limit: 1 })
  return { key, count }
}
