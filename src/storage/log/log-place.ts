/**
 * A member's log is either in its folder or on a separate disk. In the second case the folder has a
 * link:
 *
 *   <data-dir>/member/log ─► <wal-dir>/log-<random>
 *
 * With a link, a start without `--wal-dir` still finds the log. The random name lets several
 * members share the disk.
 */

import { lstat, mkdtemp, readlink, realpath, rm, symlink } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'

import type { Logger } from '../../base/ports.ts'
import { syncPath, syncTree } from '../fsync.ts'
import { makeFolder } from '../make-folder.ts'

/** The log's name in the member's folder. */
export const LOG = 'log'
const PREFIX = 'log-'

/** Call before the log is created. Without `disk`, the log stays in the member's folder. */
export async function placeLog(member: string, disk: string | undefined): Promise<void> {
  if (disk === undefined) return
  await makeFolder(resolve(disk))
  await symlink(await mkdtemp(join(resolve(disk), PREFIX)), join(member, LOG), 'dir')
}

/** Syncs the member's folder and its log, wherever that is. */
export async function syncMember(member: string): Promise<void> {
  await syncTree(member)
  const place = await linkTarget(member)
  if (place === undefined) return
  await syncTree(place)
  await syncPath(dirname(place))
}

/** Removes the log first: while the link exists, an interrupted removal can be repeated. */
export async function removeMember(member: string): Promise<void> {
  const place = await linkTarget(member)
  if (place !== undefined) await rm(place, { recursive: true, force: true })
  await rm(member, { recursive: true, force: true })
}

/** Returns the target of a dangling log link, which usually means an unmounted disk. */
export async function missingPlace(member: string): Promise<string | undefined> {
  const place = await linkTarget(member)
  if (place === undefined) return undefined
  return realpath(place).then(
    () => undefined,
    () => place,
  )
}

/** Warns if an existing log is not in `disk`. It is never moved automatically. */
export async function warnOfOtherPlace(
  member: string,
  disk: string | undefined,
  logger: Logger,
): Promise<void> {
  if (disk === undefined) return
  const log = join(member, LOG)
  const wanted = await realpath(disk).catch(() => resolve(disk))
  if (dirname(await realpath(log)) === wanted) return
  logger.warn('the log is not in --wal-dir: stop the server, move it there, and leave a symlink', {
    log,
    'wal-dir': disk,
  })
}

async function linkTarget(member: string): Promise<string | undefined> {
  const log = join(member, LOG)
  const isLink = await lstat(log).then(
    (found) => found.isSymbolicLink(),
    () => false,
  )
  return isLink ? resolve(member, await readlink(log)) : undefined
}
