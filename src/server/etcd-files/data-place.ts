/**
 * Locates the server's data: in --data-dir itself, or next to the files of an etcd that the server
 * has taken over.
 *
 *   <data-dir>/member/{wal,snap}   etcd's, with a retired database
 *   <data-dir>/quorate/            a data directory like any other
 *
 * `quorate` stands in for the `member` that it was made from. If another `member` has replaced that
 * one, the operator must choose between them.
 */

import { join, resolve } from 'node:path'
import type { Logger } from '../../base/ports.ts'
import { reasonOf } from '../../base/reason.ts'
import { foreign, type StorageFailure, unwritable } from '../../storage/failure.ts'
import { contentsOf, isVacant, MEMBER, TAKEN_OVER_FILE } from '../../storage/member-folder.ts'
import { statOf } from '../../storage/paths.ts'
import { retireDatabase } from './retired-database.ts'

const BESIDE_ETCD = 'quorate'

const REPLACEMENTS = {
  etcd: 'has been restored, or its etcd has run again since it was taken over',
  empty: 'has been emptied since it was taken over',
  other: 'has been replaced since it was taken over',
}

export type DataPlace = { readonly ok: true; readonly path: string } | StorageFailure

/**
 * Returns false if a start would create an empty member. A directory that cannot be read counts as
 * a member, so that nothing is restored over it.
 */
export async function holdsMember(dataDirectory: string): Promise<boolean> {
  try {
    const contents = await contentsOf(join(dataDirectory, MEMBER))
    return !isVacant(contents) || (await isTakenOver(dataDirectory))
  } catch {
    return true
  }
}

/** Takes over etcd's files first, if there are any and that has not happened yet. */
export async function findDataPlace(
  dataDirectory: string,
  logger: Logger,
  walDirectory?: string,
): Promise<DataPlace> {
  const root = resolve(dataDirectory)
  const member = join(root, MEMBER)
  const beside = join(root, BESIDE_ETCD)
  const takenOver = async (): Promise<DataPlace> => {
    await retireDatabase(member).catch((error: unknown) => {
      logger.warn("cannot retire etcd's outdated database", { reason: reasonOf(error) })
    })
    return { ok: true, path: beside }
  }
  try {
    const contents = await contentsOf(member)
    if (!(await isTakenOver(root))) {
      if (contents !== 'etcd') return { ok: true, path: dataDirectory }
      const { takeOverEtcd } = await import('./etcd-takeover.ts')
      return (await takeOverEtcd(root, beside, logger, walDirectory)) ?? (await takenOver())
    }
    if (contents === 'absent') {
      logger.warn("etcd's member folder is gone; using the data that was taken over from it", {
        path: beside,
      })
      return { ok: true, path: beside }
    }
    if (contents === 'etcd') {
      const { isSourceOf } = await import('./takeover-mark.ts')
      if (await isSourceOf(join(beside, MEMBER), member)) return await takenOver()
    }
    const change = REPLACEMENTS[contents === 'etcd' || contents === 'empty' ? contents : 'other']
    return foreign(
      `${member} ${change}: remove ${beside} to start from ${member}, or move ${member} away to ` +
        `continue with the data in ${beside}`,
    )
  } catch (error) {
    return unwritable(root, error)
  }
}

/** Returns the folder of the member that `findDataPlace` has found. */
export async function memberFolderIn(dataDirectory: string): Promise<string> {
  const root = resolve(dataDirectory)
  return (await isTakenOver(root)) ? join(root, BESIDE_ETCD, MEMBER) : join(root, MEMBER)
}

/** Without the mark, a `quorate` folder is just another server's data directory. */
async function isTakenOver(root: string): Promise<boolean> {
  return (await statOf(join(root, BESIDE_ETCD, MEMBER, TAKEN_OVER_FILE))) !== undefined
}
