/**
 * Keeps all tables of one version of an open database readable for an export, with hard links. They
 * hold at most the disk space of that version.
 *
 * An export first moves the newest records into a table. If the disk is too full for that, it
 * writes nothing and reads through LevelDB's iterator. It then keeps its snapshot, as it does on a
 * file system without hard links, and the compactor waits for it.
 */

import { mkdir } from 'node:fs/promises'

import { discardLinks, exportFolder, linkVersion, unlinkFile } from './hard-links.ts'
import { readVersion, type Version } from './level-manifest.ts'

/** LevelDB may replace a table before it is linked. Each attempt links only the new tables. */
const ATTEMPTS = 20

let lastNumber = 0

export class PinnedTables {
  readonly folder: string
  readonly version: Version

  private constructor(folder: string, version: Version) {
    this.folder = folder
    this.version = version
  }

  /** Returns undefined on any failure, such as a file system without hard links. */
  static async of(directory: string): Promise<PinnedTables | undefined> {
    const folder = exportFolder(directory, ++lastNumber)
    const version = await linkNewest(directory, folder).catch(() => undefined)
    if (version !== undefined) return new PinnedTables(folder, version)
    await discardLinks(folder)
    return undefined
  }

  /** Frees a table that has been read. */
  async release(name: string): Promise<void> {
    await unlinkFile(this.folder, name).catch(() => undefined)
  }

  close(): Promise<void> {
    return discardLinks(this.folder)
  }
}

async function linkNewest(directory: string, folder: string): Promise<Version | undefined> {
  await mkdir(folder, { mode: 0o700 })
  const linked = new Set<number>()
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    const version = await readVersion(directory)
    if (typeof version !== 'object') return undefined
    if (await linkVersion(directory, folder, version, linked)) return version
  }
  return undefined
}
