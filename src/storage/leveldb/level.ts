/**
 * The one place that names the database package. It opens a LevelDB directory and turns the
 * ways in which that fails into a tag and a sentence.
 */

import { mkdir, readdir, readFile, stat } from 'node:fs/promises'
import { join } from 'node:path'

import { ClassicLevel, type Iterator } from 'classic-level'

import { syncPath } from '../fsync.ts'
import { findDamage } from './level-files.ts'
import { removeLinks, TableLinks } from './table-links.ts'
import { corrupt, explainOpenFailure, inUse, isNotFound, type StorageFailure } from '../failure.ts'

/** Binary keys and values; reads give Buffers that the caller owns. */
export type LevelDatabase = ClassicLevel<Uint8Array, Uint8Array>

export type LevelIterator = Iterator<LevelDatabase, Uint8Array, Uint8Array>
export type LevelSnapshot = ReturnType<LevelDatabase['snapshot']>

export interface LevelOptions {
  readonly writeBufferSize: number
  readonly cacheSize: number
  readonly maxFileSize: number
  /** Tables kept open; connections of clients need files too. */
  readonly maxOpenFiles: number
}

export type OpenedLevel = UsableLevel | StorageFailure

export interface UsableLevel {
  readonly ok: true
  readonly db: LevelDatabase
  /** To be told of writes, where its files have second names. */
  readonly links?: TableLinks
}

/**
 * Opens the database in `directory`, or creates it when the directory is absent or empty. A
 * directory that has files but no CURRENT is damaged: LevelDB would start an empty database in
 * it and delete what is left, so it is refused before LevelDB sees it. For `checkedFrom` see
 * findDamage.
 */
export async function openLevel(
  directory: string,
  options: LevelOptions,
  checkedFrom?: Buffer,
): Promise<OpenedLevel> {
  try {
    await mkdir(directory, { recursive: true, mode: 0o700 })
    const names = await readdir(directory)
    if (names.length > 0 && !names.includes('CURRENT')) {
      return corrupt(directory, 'its CURRENT file is missing')
    }
    const damage = await findDamage(directory, checkedFrom)
    // Files that their owner is writing look damaged.
    if (damage !== undefined && (await isLocked(directory))) return inUse(directory)
    if (damage !== undefined) return corrupt(directory, damage)
    const db = newLevel(directory, options)
    await removeLinks(directory)
    await db.open({ createIfMissing: names.length === 0 })
    try {
      // LevelDB has renamed CURRENT without a sync. The one before leads to log files whose end may
      // never have been synced: a power cut would take back what was read from them now.
      await syncPath(directory)
    } catch (error) {
      await db.close() // or nobody could open it again
      throw error
    }
    const links = await TableLinks.open(directory)
    db.attachResource(links)
    return { ok: true, db, links }
  } catch (error) {
    return explainOpenFailure(directory, error)
  }
}

function newLevel(directory: string, options: LevelOptions): LevelDatabase {
  return new ClassicLevel<Uint8Array, Uint8Array>(directory, {
    keyEncoding: 'buffer',
    valueEncoding: 'buffer',
    // Blocks in clear are what lets level-table.ts read them.
    compression: false,
    ...options,
  })
}

/** Whether a process holds LevelDB's lock, as far as the kernel tells (Linux alone). */
async function isLocked(directory: string): Promise<boolean> {
  try {
    const { ino } = await stat(join(directory, 'LOCK'))
    const locks = await readFile('/proc/locks', 'utf8')
    return locks.includes(`:${ino} `)
  } catch {
    return false
  }
}

/** Bytes of all files directly in `directory`; what vanishes meanwhile counts nothing. */
export async function directoryBytes(directory: string): Promise<number> {
  const names = await readdir(directory).catch((error: unknown) => {
    if (isNotFound(error)) return []
    throw error
  })
  const sizes = await Promise.all(
    names.map((name) =>
      stat(join(directory, name)).then(
        (stats) => (stats.isFile() ? stats.size : 0),
        () => 0,
      ),
    ),
  )
  return sizes.reduce((sum, size) => sum + size, 0)
}
