/**
 * Hard links to all tables of one version of an open database, for an export. LevelDB never changes
 * a table, so the links keep that version readable whatever LevelDB merges or deletes.
 *
 *     state/links/export-1/000012.ldb
 *
 * They hold at most the disk space of that version. A start removes those of a killed process
 * (table-links.ts).
 */

import { link, mkdir, rm, unlink } from 'node:fs/promises'
import { join } from 'node:path'

import { isNotFound } from '../failure.ts'
import { fileName, readVersion, type Version } from './level-manifest.ts'
import { exportFolder } from './table-links.ts'

/** LevelDB may replace a table before it is linked. Each attempt links only the new tables. */
const ATTEMPTS = 20
const LINKS_AT_ONCE = 16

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
    const version = await linkVersion(directory, folder).catch(() => undefined)
    if (version !== undefined) return new PinnedTables(folder, version)
    await removeFolder(folder)
    return undefined
  }

  /** Frees a table that has been read. */
  async release(name: string): Promise<void> {
    await unlink(join(this.folder, name)).catch(() => undefined)
  }

  close(): Promise<void> {
    return removeFolder(this.folder)
  }
}

async function linkVersion(directory: string, folder: string): Promise<Version | undefined> {
  await mkdir(folder, { mode: 0o700 })
  const linked = new Set<number>()
  const add = async (number: number): Promise<void> => {
    const name = fileName(number, 'ldb')
    try {
      await link(join(directory, name), join(folder, name))
      linked.add(number)
    } catch (error) {
      if (!isNotFound(error)) throw error
    }
  }
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    const version = await readVersion(directory)
    if (typeof version !== 'object') return undefined
    const missing = [...version.tables.keys()].filter((number) => !linked.has(number))
    for (let at = 0; at < missing.length; at += LINKS_AT_ONCE) {
      await Promise.all(missing.slice(at, at + LINKS_AT_ONCE).map(add))
    }
    if (missing.every((number) => linked.has(number))) return version
  }
  return undefined
}

function removeFolder(folder: string): Promise<void> {
  return rm(folder, { recursive: true, force: true }).catch(() => undefined)
}
