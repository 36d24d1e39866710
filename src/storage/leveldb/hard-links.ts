/**
 * Makes and removes all hard links to the files of a LevelDB. LevelDB never changes a table, so a
 * link keeps it readable whatever LevelDB merges or deletes.
 *
 *     state/000012.ldb                    the file
 *     state/links/000012.ldb              makes its deletion fast          table-links.ts
 *     state/links/export-1/000012.ldb     keeps it for an export           pinned-tables.ts
 *     state/links/unchecked/000012.ldb    keeps it until it is verified    unchecked-tables.ts
 *     state/links/recovery/000013.log     keeps it until it is recovered   level-recovery.ts
 *     state/stand-in/000012.ldb           serves gets during a reopening   stand-in.ts
 *
 * Only `unchecked` outlives its process: a start removes the others.
 */

import { link, readdir, rm, rmdir, unlink } from 'node:fs/promises'
import { join } from 'node:path'

import { isNotFound } from '../failure.ts'
import { fileName, type Version } from './level-manifest.ts'

const LINKS_NAME = 'links'
const UNCHECKED_NAME = 'unchecked'
const EXPORT_PREFIX = 'export-'
export const STAND_IN_NAME = 'stand-in'
/** Other work waits in libuv's pool behind at most this many calls. */
const LINKS_AT_ONCE = 16

export function linksFolder(directory: string): string {
  return join(directory, LINKS_NAME)
}

export function uncheckedFolder(directory: string): string {
  return join(directory, LINKS_NAME, UNCHECKED_NAME)
}

export function recoveryFolder(directory: string): string {
  return join(directory, LINKS_NAME, 'recovery')
}

export function exportFolder(directory: string, number: number): string {
  return join(directory, LINKS_NAME, EXPORT_PREFIX + String(number))
}

/** Returns false if LevelDB has deleted the file. */
export function linkFile(directory: string, folder: string, name: string): Promise<boolean> {
  return unlessGone(link(join(directory, name), join(folder, name)))
}

export async function unlinkFile(folder: string, name: string): Promise<void> {
  await unlessGone(unlink(join(folder, name)))
}

/**
 * Links the tables of `version` that are not in `linked`, and adds them to it. Returns false if
 * LevelDB has deleted one of them.
 */
export async function linkVersion(
  directory: string,
  folder: string,
  version: Version,
  linked = new Set<number>(),
): Promise<boolean> {
  const add = async (number: number): Promise<void> => {
    if (await linkFile(directory, folder, fileName(number, 'ldb'))) linked.add(number)
  }
  const missing = [...version.tables.keys()].filter((number) => !linked.has(number))
  for (let at = 0; at < missing.length; at += LINKS_AT_ONCE) {
    await Promise.all(missing.slice(at, at + LINKS_AT_ONCE).map(add))
  }
  return missing.every((number) => linked.has(number))
}

/** Never rejects, because the next start removes whatever is left. */
export function discardLinks(path: string): Promise<void> {
  return rm(path, { recursive: true, force: true }).catch(() => undefined)
}

/**
 * Call before opening a database. Links left by a killed process may hold space that it needs, and
 * their names may now belong to other files.
 */
export async function removeLinks(directory: string, keepsExports = false): Promise<void> {
  const links = linksFolder(directory)
  const names = await readdir(links).catch(() => [])
  for (const name of names) {
    if (name === UNCHECKED_NAME || (keepsExports && name.startsWith(EXPORT_PREFIX))) continue
    await discardLinks(join(links, name))
  }
  await rmdir(links).catch(() => undefined)
}

async function unlessGone(call: Promise<void>): Promise<boolean> {
  try {
    await call
    return true
  } catch (error) {
    if (!isNotFound(error)) throw error
    return false
  }
}
