/**
 * Locates the server's data: in --data-dir itself, or next to the files of an etcd that the server
 * has taken over.
 *
 *   <data-dir>/member/{wal,snap}   etcd's, untouched
 *   <data-dir>/quorate/            a data directory like any other
 */

import { readdir } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import type { Logger } from '../../base/ports.ts'
import type { StorageFailure } from '../../storage/failure.ts'

const BESIDE_ETCD = 'quorate'
/**
 * Marks a member that was created from etcd's files. Without it, a `quorate` folder is just another
 * server's data directory.
 */
export const TAKEN_OVER_FILE = 'taken-over'

export type DataPlace = { readonly ok: true; readonly path: string } | StorageFailure

/** Takes over etcd's files first, if there are any and that has not happened yet. */
export async function findDataPlace(
  dataDirectory: string,
  logger: Logger,
  walDirectory?: string,
): Promise<DataPlace> {
  const root = resolve(dataDirectory)
  const beside = join(root, BESIDE_ETCD)
  const isTakenOver = (await namesIn(join(beside, 'member'))).includes(TAKEN_OVER_FILE)
  const ofEtcd = await namesIn(join(root, 'member'))
  if (!ofEtcd.includes('wal') && !ofEtcd.includes('snap')) {
    return { ok: true, path: isTakenOver ? beside : dataDirectory }
  }
  // Quorate's data is there too. Opening the directory reports what to move away.
  if (ofEtcd.includes('format')) return { ok: true, path: dataDirectory }
  const { hasRunSince, takeOverEtcd } = await import('./etcd-takeover.ts')
  if (!isTakenOver) {
    const failure = await takeOverEtcd(root, beside, logger, walDirectory)
    return failure ?? { ok: true, path: beside }
  }
  if (!hasRunSince(root, beside)) return { ok: true, path: beside }
  const message =
    `the etcd in ${root} has run again since it was taken over: remove ${beside} to take it over ` +
    `again, or move ${join(root, 'member')} away to continue without its later writes`
  return { ok: false, error: 'foreign', message }
}

async function namesIn(folder: string): Promise<readonly string[]> {
  return readdir(folder).catch(() => [])
}
