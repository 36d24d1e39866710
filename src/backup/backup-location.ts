/** Tells a folder of backups from a single snapshot file, on disk or in S3. */

import { stat } from 'node:fs/promises'
import { isNotFound } from '../storage/failure.ts'
import { schemeOf, type FileUser, type StoreOptions } from './backup-store.ts'
import { openBackupStore } from './store-opening.ts'

export const MISSING = 'there is no such file or folder'

/** S3 is not asked, so a location there is never missing. */
export async function kindOfBackup(location: string): Promise<'folder' | 'file' | 'missing'> {
  if (schemeOf(location) !== undefined) return location.endsWith('.db') ? 'file' : 'folder'
  return stat(location).then(
    (found) => (found.isDirectory() ? 'folder' : 'file'),
    (error: unknown) => (isNotFound(error) ? 'missing' : 'file'),
  )
}

/** Lends `use` a local path of the snapshot at `location`. */
export async function withSnapshotAt<Result>(
  location: string,
  options: StoreOptions,
  use: FileUser<Result>,
): Promise<Result> {
  if (schemeOf(location) === undefined) return use(location)
  const slash = location.lastIndexOf('/')
  const store = await openBackupStore(location.slice(0, slash), options)
  return store.withFile(location.slice(slash + 1), use)
}
