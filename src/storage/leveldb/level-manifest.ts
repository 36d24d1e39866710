/**
 * LevelDB's manifest: which files hold the data of a database. It is a log of edits, which LevelDB
 * goes on with while the database is open; what is read of it then is the state of some moment.
 *
 * Format: LevelDB 1.20, db/version_edit.cc.
 */

import { readFile } from 'node:fs/promises'
import { join } from 'node:path'

import { ByteReader } from './byte-reader.ts'
import { logRecords } from './level-log.ts'

export interface LiveTable {
  readonly number: number
  /** In bytes. */
  readonly size: number
  /** Keys as stored, of its first and its last entry. */
  readonly smallest: Buffer
  readonly largest: Buffer
}

export interface Version {
  /** By number. */
  readonly tables: Map<number, LiveTable>
  /** The number of the log file that goes with them; 0 in an empty database. */
  logNumber: number
  /** Files that are made get numbers from this one on. */
  nextNumber: number
  /** Of the last entry that was written when the manifest was. */
  lastSequence: number
}

/** undefined when the manifest is for LevelDB to complain about. */
export async function readVersion(directory: string): Promise<Version | 'damaged' | undefined> {
  try {
    const manifest = await readFile(await manifestPath(directory))
    const version: Version = { tables: new Map(), logNumber: 0, nextNumber: 0, lastSequence: 0 }
    for (const edit of logRecords(manifest)) {
      if (edit === 'damaged') return 'damaged'
      if (!applyEdit(version, new ByteReader(edit))) return undefined
    }
    return version
  } catch {
    return undefined
  }
}

/** Rejects when none is named. */
export async function manifestPath(directory: string): Promise<string> {
  const current = await readFile(join(directory, 'CURRENT'), 'latin1')
  return join(directory, current.trimEnd())
}

/** As LevelDB names it. */
export function fileName(number: number, ending: 'ldb' | 'log'): string {
  return `${String(number).padStart(6, '0')}.${ending}`
}

/** What LevelDB puts behind a key: when it was written, and whether that was a deletion. */
export const KEY_TRAILER_BYTES = 8

/** Applies one version edit (the tags of version_edit.cc); false when it is not understood. */
function applyEdit(version: Version, reader: ByteReader): boolean {
  const storedKey = (): Buffer => reader.bytes(reader.varint()).subarray(0, -KEY_TRAILER_BYTES)
  while (reader.hasMore) {
    switch (reader.varint()) {
      case 1: // comparator
        reader.bytes(reader.varint())
        break
      case 2: // log number
        version.logNumber = reader.varint()
        break
      case 3: // next file number
        version.nextNumber = reader.varint()
        break
      case 9: // previous log number
        reader.varint()
        break
      case 4: // last sequence
        version.lastSequence = reader.varint()
        break
      case 5: // compaction pointer: level, key
        reader.varint()
        reader.bytes(reader.varint())
        break
      case 6: // deleted table: level, number
        reader.varint()
        version.tables.delete(reader.varint())
        break
      case 7: {
        // new table: level, number, size, smallest and largest key
        reader.varint()
        const [number, size] = [reader.varint(), reader.varint()]
        const [smallest, largest] = [storedKey(), storedKey()]
        version.tables.set(number, { number, size, smallest, largest })
        break
      }
      default:
        return false
    }
  }
  return !reader.failed
}
