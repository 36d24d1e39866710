/** Tells a folder of backups from a single snapshot file, on disk or in S3. */

import { stat } from 'node:fs/promises'
import { openBackupStore, schemeOf, type FileUser, type StoreOptions } from './backup-store.ts'

export async function isBackupFolder(location: string): Promise<boolean> {
  if (schemeOf(location) !== undefined) return !location.endsWith('.db')
  return (await stat(location).catch(() => undefined))?.isDirectory() === true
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
