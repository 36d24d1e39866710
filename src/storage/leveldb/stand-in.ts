/**
 * LevelDB starts a new manifest only when it opens a database, and gets cannot wait for that. In
 * the meantime they go to a stand-in: a second database with links to the same tables.
 *
 * The manifests grow with each checkpoint and table. A checkpoint opens both databases again once
 * they take 2 MiB, and twice as much as after the last time. `dbSize` counts neither them nor
 * LevelDB's `LOG`, which a checkpoint empties at 1 MiB.
 */

import { copyFile, mkdir, stat, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'

import { discardLinks, linkVersion, STAND_IN_NAME } from './hard-links.ts'
import { manifestPath, readVersion } from './level-manifest.ts'
import { newLevel, type LevelDatabase, type LevelOptions } from './level.ts'

export interface ManifestRenewal {
  /**
   * A manifest is renewed at this size, unless that is less than twice its size after the last
   * time.
   */
  readonly fromBytes: number
  manifestBytes(directory: string): Promise<number>
  /**
   * The stand-in lacks the writes that are not in a table yet, and removes its folder when it is
   * closed. Returns undefined on any failure, such as a merge that has just replaced a table.
   */
  openStandIn(directory: string, options: LevelOptions): Promise<StandIn | undefined>
}

export interface StandIn {
  readonly db: LevelDatabase
  close(): Promise<void>
}

export const MANIFEST_RENEWAL: ManifestRenewal = {
  fromBytes: 2 * 1024 * 1024,
  async manifestBytes(directory) {
    try {
      return (await stat(await manifestPath(directory))).size
    } catch {
      return 0
    }
  },
  async openStandIn(directory, options) {
    const folder = join(directory, STAND_IN_NAME)
    const remove = () => discardLinks(folder)
    try {
      await linkTables(directory, folder)
      const db = newLevel(folder, options, false)
      await db.open()
      return { db, close: () => db.close().then(remove) }
    } catch {
      return remove().then(() => undefined)
    }
  },
}

/**
 * Links only the tables of the copied manifest: the stand-in could overwrite one with a later
 * number.
 */
async function linkTables(directory: string, folder: string): Promise<void> {
  await mkdir(folder, { mode: 0o700 })
  const name = basename(await manifestPath(directory))
  await copyFile(join(directory, name), join(folder, name))
  await writeFile(join(folder, 'CURRENT'), `${name}\n`)
  const version = await readVersion(folder)
  if (typeof version !== 'object') throw new Error('the manifest cannot be read')
  if (!(await linkVersion(directory, folder, version))) throw new Error('a table was replaced')
}
