/**
 * Where a member's log is: in the member's folder, or on a disk of its own. Then the folder has a link:
 *
 *   <data-dir>/member/log ─► <wal-dir>/log-<random>
 *
 * Why a link: whoever starts the member without the setting finds the log all the same. And a name that
 * nobody else takes lets members share the disk.
 */

import { lstat, mkdtemp, readlink, realpath, rm, symlink } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'

import type { Logger } from '../../base/ports.ts'
import { syncPath, syncTree } from '../fsync.ts'
import { makeFolder } from '../make-folder.ts'

/** The log's name in the member's folder. */
export const LOG = 'log'
const PREFIX = 'log-'

/** Before anything is in the log. Without `disk` it is to be in the member's folder. */
export async function placeLog(member: string, disk: string | undefined): Promise<void> {
  if (disk === undefined) return
  await makeFolder(resolve(disk))
  await symlink(await mkdtemp(join(resolve(disk), PREFIX)), join(member, LOG), 'dir')
}

/** The member's folder with all that is in it, and its log, wherever that is. */
export async function syncMember(member: string): Promise<void> {
  await syncTree(member)
  const place = await linkedPlace(member)
  if (place === undefined) return
  await syncTree(place)
  await syncPath(dirname(place))
}

/** The log goes first: as long as there is the link, an interrupted removal can be repeated. */
export async function removeMember(member: string): Promise<void> {
  const place = await linkedPlace(member)
  if (place !== undefined) await rm(place, { recursive: true, force: true })
  await rm(member, { recursive: true, force: true })
}

/** The folder that a link leads to which is not there: a disk that is not mounted, as a rule. */
export async function missingPlace(member: string): Promise<string | undefined> {
  const place = await linkedPlace(member)
  if (place === undefined) return undefined
  return realpath(place).then(
    () => undefined,
    () => place,
  )
}

/** A log that exists stays where it is. */
export async function warnOfOtherPlace(
  member: string,
  disk: string | undefined,
  logger: Logger,
): Promise<void> {
  if (disk === undefined) return
  const log = join(member, LOG)
  const wanted = await realpath(disk).catch(() => resolve(disk))
  if (dirname(await realpath(log)) === wanted) return
  logger.warn('the log is not moved to --wal-dir: stop the server to move it, and leave a link', {
    log,
    'wal-dir': disk,
  })
}

async function linkedPlace(member: string): Promise<string | undefined> {
  const log = join(member, LOG)
  const isLink = await lstat(log).then(
    (found) => found.isSymbolicLink(),
    () => false,
  )
  return isLink ? resolve(member, await readlink(log)) : undefined
}
