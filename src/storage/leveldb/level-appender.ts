/**
 * Adds entries to a LevelDB database while LevelDB is not there: to its log file, as LevelDB would
 * itself. It finds them when it opens the database next.
 *
 * Why: a synced put through the package takes 150 µs, 80 of them processor time; this takes 110 and
 * 55. And LevelDB keeps in memory what nobody reads.
 */

import { constants, fdatasync, writev, writevSync } from 'node:fs'
import { open, readdir, type FileHandle } from 'node:fs/promises'
import { join } from 'node:path'

import { newestLogFile } from './level-files.ts'
import { putRecord } from './level-log.ts'

export interface LevelAppender {
  /**
   * Resolves when it is written and synced; `value` is left alone until then. One at a time.
   * `sequence` is above that of every entry before it. `mayBlock`: see RaftLogStore.append.
   */
  put(sequence: number, key: Uint8Array, value: Uint8Array, mayBlock?: boolean): Promise<void>
  close(): Promise<void>
}

/** When what is written is synced: as it is written, behind that, or when the system likes. */
export type Sync = 'with-write' | 'after-write' | 'never'

/** The first saves a way to another thread; on other systems the disk's cache may still have it. */
export const SYNC: Sync = process.platform === 'linux' ? 'with-write' : 'after-write'

/**
 * The directory is a database that LevelDB has opened and closed, so its log file is empty. Nobody
 * opens it until the appender is closed.
 */
export async function openAppender(directory: string, sync: Sync): Promise<LevelAppender> {
  const name = newestLogFile(await readdir(directory))
  if (name === undefined) throw new Error(`${directory} has no log file`)
  const flags = constants.O_RDWR | (sync === 'with-write' ? constants.O_DSYNC : 0)
  const file = await open(join(directory, name), flags)
  const { buffer } = await file.read(Buffer.alloc(EMPTY.length), 0, EMPTY.length, 0)
  if (buffer.equals(EMPTY)) return new FileAppender(file, sync)
  await file.close()
  throw new Error(`${name} in ${directory} is not empty`)
}

/** What a log file begins with, however long it was made, when nothing was written to it. */
const EMPTY = Buffer.alloc(7)

/**
 * Written behind an entry that ends where nothing was written yet. Where the disk has zeros, the sync of
 * an entry of 5 KB takes half as long: the file system has no new block to record.
 */
const ZEROS = Buffer.alloc(256 * 1024)
/** Behind longer entries zeros cost as much as they save. */
const LONG_BYTES = 64 * 1024

class FileAppender implements LevelAppender {
  readonly #file: FileHandle
  readonly #sync: Sync
  #offset: number
  /** The end of what was written, zeros included. */
  #written: number
  #writing: Promise<void>

  constructor(file: FileHandle, sync: Sync) {
    this.#file = file
    this.#sync = sync
    this.#offset = 0
    this.#written = 0
    this.#writing = Promise.resolve()
  }

  put(sequence: number, key: Uint8Array, value: Uint8Array, mayBlock = false): Promise<void> {
    const offset = this.#offset
    const pieces = putRecord(offset, sequence, key, value)
    const bytes = sizeOf(pieces)
    this.#offset += bytes
    if (this.#offset > this.#written && bytes < LONG_BYTES) {
      pieces.push(ZEROS)
      this.#written = this.#offset + ZEROS.length
    }
    this.#writing = new Promise((resolve, reject) => {
      const onSynced = (error: Error | null): void => (error === null ? resolve() : reject(error))
      const onWritten = (error: Error | null): void => {
        if (error !== null || this.#sync !== 'after-write') onSynced(error)
        else fdatasync(this.#file.fd, onSynced)
      }
      // What this throws rejects the promise.
      const written = mayBlock ? writevSync(this.#file.fd, pieces, offset) : 0
      this.#write(pieces, bytes, offset, written, onWritten)
    })
    return this.#writing
  }

  /** What is left of the first `bytes` of the pieces once `written` are in the file. */
  #write(
    pieces: readonly Buffer[],
    bytes: number,
    offset: number,
    written: number,
    done: (error: Error | null) => void,
  ): void {
    if (written >= bytes) return done(null)
    // There was room for a part alone: writing the rest tells why.
    const rest = written === 0 ? pieces : [Buffer.concat(pieces).subarray(written, bytes)]
    writev(this.#file.fd, rest, offset + written, (error, count) => {
      if (error !== null) done(error)
      else this.#write(rest, bytes - written, offset + written, count, done)
    })
  }

  /** Not while a write is under way: another file may have its descriptor then. */
  async close(): Promise<void> {
    await this.#writing.catch(() => undefined)
    // The next start reads the file to its end, twice: 20 MiB of zeros take 30 ms of processor time.
    await this.#file.truncate(this.#offset).catch(() => undefined)
    await this.#file.close()
  }
}

function sizeOf(pieces: readonly Buffer[]): number {
  let bytes = 0
  for (const { length } of pieces) bytes += length
  return bytes
}
