/**
 * Appends entries to the log file of a closed LevelDB database, in LevelDB's own format. LevelDB
 * finds them the next time it opens the database.
 *
 * A synced put through the package takes 150 µs, 80 of them CPU time; this takes 110 and 55.
 * LevelDB would also keep the entries in memory, although nothing reads them.
 */

import { constants, fdatasync, writev, writevSync } from 'node:fs'
import { open, readdir, type FileHandle } from 'node:fs/promises'
import { join } from 'node:path'

import { newestLogFile } from './level-files.ts'
import { putRecord } from './level-log.ts'

export interface LevelAppender {
  /**
   * Resolves when the entry is written and synced. Do not change `value` until then. One call at a
   * time, with increasing `sequence`. For `mayBlock`, see RaftLogStore.append.
   */
  put(sequence: number, key: Uint8Array, value: Uint8Array, mayBlock?: boolean): Promise<void>
  close(): Promise<void>
}

/** The moment of the sync: as part of the write (O_DSYNC), after it (fdatasync), or never. */
export type Sync = 'with-write' | 'after-write' | 'never'

/** O_DSYNC saves a trip to the thread pool, but outside Linux it may not flush the disk's cache. */
export const SYNC: Sync = process.platform === 'linux' ? 'with-write' : 'after-write'

/**
 * LevelDB must have opened and closed the database, so that its log file is empty. Do not open it
 * again until the appender is closed.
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

/** The first bytes of an unused log file, even a preallocated one. */
const EMPTY = Buffer.alloc(7)

/**
 * Padding after an entry that reaches into unwritten space. Overwriting zeros halves the sync time
 * of a 5 KB entry, because the file system has no new block to record.
 */
const ZEROS = Buffer.alloc(256 * 1024)
/** After longer entries, the zeros cost as much as they save. */
const LONG_BYTES = 64 * 1024

class FileAppender implements LevelAppender {
  readonly #file: FileHandle
  readonly #sync: Sync
  #offset: number
  /** The end of the written part of the file, including zeros. */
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
      // An exception here rejects the promise.
      const written = mayBlock ? writevSync(this.#file.fd, pieces, offset) : 0
      this.#write(pieces, bytes, offset, written, onWritten)
    })
    return this.#writing
  }

  /**
   * Writes the rest of the first `bytes` of `pieces`, of which `written` are already in the file.
   */
  #write(
    pieces: readonly Buffer[],
    bytes: number,
    offset: number,
    written: number,
    done: (error: Error | null) => void,
  ): void {
    if (written >= bytes) return done(null)
    // After a short write, writing the rest produces the actual error.
    const rest = written === 0 ? pieces : [Buffer.concat(pieces).subarray(written, bytes)]
    writev(this.#file.fd, rest, offset + written, (error, count) => {
      if (error !== null) done(error)
      else this.#write(rest, bytes - written, offset + written, count, done)
    })
  }

  /** Waits for the write in flight, which could otherwise hit a reused file descriptor. */
  async close(): Promise<void> {
    await this.#writing.catch(() => undefined)
    // The next start reads the whole file twice, and 20 MiB of zeros cost 30 ms of CPU time.
    await this.#file.truncate(this.#offset).catch(() => undefined)
    await this.#file.close()
  }
}

function sizeOf(pieces: readonly Buffer[]): number {
  let bytes = 0
  for (const { length } of pieces) bytes += length
  return bytes
}
