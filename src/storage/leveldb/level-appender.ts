/**
 * Appends entries to the log file of a closed LevelDB database, in LevelDB's own format. LevelDB
 * finds them the next time it opens the database.
 *
 * Nothing reads the entries until then, so they need no place in LevelDB's memory, and none in the
 * page cache. Past the cache, a write of 160 kB takes 40 to 75% less CPU time.
 */

import { constants, fdatasync, writev, writevSync } from 'node:fs'
import { open, readdir, statfs, type FileHandle } from 'node:fs/promises'
import { join } from 'node:path'

import { alignedZeros, LastPages, PAGE_BYTES } from './last-pages.ts'
import { newestLogFile } from './level-files.ts'
import { putRecord } from './level-log.ts'

export interface LevelAppender {
  /** Whether writes bypass the page cache. Absent if there is no file. */
  readonly isDirect?: boolean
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
  const path = join(directory, name)
  const flags = constants.O_RDWR | (sync === 'with-write' ? constants.O_DSYNC : 0)
  const file = await open(path, flags)
  const { buffer } = await file.read(Buffer.alloc(EMPTY.length), 0, EMPTY.length, 0)
  if (!buffer.equals(EMPTY)) {
    await file.close()
    throw new Error(`${name} in ${directory} is not empty`)
  }
  const direct = sync === 'with-write' ? await openDirect(path, flags) : undefined
  if (direct === undefined) return new FileAppender(file, sync)
  await file.close()
  try {
    await direct.datasync()
    return new FileAppender(direct, sync, (await direct.stat()).size)
  } catch (error) {
    await direct.close()
    throw error
  }
}

/** The types of ext4 and XFS. On Btrfs, a short direct write takes half as long again. */
export const DIRECT_FILE_SYSTEMS = new Set([0xef53, 0x5846_5342])

/** Returns undefined if direct writes would be slow, or are refused. */
async function openDirect(path: string, flags: number): Promise<FileHandle | undefined> {
  let file: FileHandle | undefined
  try {
    if (!DIRECT_FILE_SYSTEMS.has((await statfs(path)).type)) return undefined
    file = await open(path, flags | constants.O_DIRECT)
    await file.write(ZEROS, 0, PAGE_BYTES, 0)
    return file
  } catch {
    await file?.close()
    return undefined
  }
}

/** The first bytes of an unused log file, even a preallocated one. */
const EMPTY = Buffer.alloc(7)

/**
 * Padding after an entry that reaches into unwritten space. Overwriting zeros halves the sync time
 * of a 5 KB entry, because the file system has no new block to record.
 */
const ZEROS = alignedZeros(256 * 1024)
/**
 * With two buffers, every append is a pwritev, which is the call that the slow-disk bench delays.
 * The empty one goes first, because libuv would make a second call for an empty last one.
 */
const EMPTY_BUFFER = ZEROS.subarray(0, 0)
/** After longer entries, the zeros cost as much as they save. */
const LONG_BYTES = 64 * 1024

class FileAppender implements LevelAppender {
  readonly isDirect: boolean
  readonly #file: FileHandle
  readonly #sync: Sync
  readonly #pages = new LastPages()
  /** The end of the written part of the file, including zeros. */
  #written = 0
  /**
   * A direct write that ends after this position needs a sync of its own. Before Linux 6.7, ext4
   * completes such a write before the file's new size is durable, even with O_DSYNC.
   */
  #durableSize: number
  #writing = Promise.resolve()

  /** Pass `durableSize` if and only if the file is open for direct writes. */
  constructor(file: FileHandle, sync: Sync, durableSize?: number) {
    this.isDirect = durableSize !== undefined
    this.#file = file
    this.#sync = sync
    this.#durableSize = durableSize ?? Infinity
  }

  put(sequence: number, key: Uint8Array, value: Uint8Array, mayBlock = false): Promise<void> {
    const pages = this.#pages.append(putRecord(this.#pages.end, sequence, key, value))
    const { start, end } = this.#pages
    const isPadded = end > this.#written && value.length < LONG_BYTES
    if (isPadded) this.#written = start + pages.length + ZEROS.length
    const buffers = isPadded ? [pages, ZEROS] : [EMPTY_BUFFER, pages]
    const size = Math.max(start + pages.length, this.#written)
    const needsSync = this.#sync === 'after-write' || size > this.#durableSize
    if (size > this.#durableSize) this.#durableSize = size
    this.#writing = new Promise((resolve, reject) => {
      const onSynced = (error: Error | null): void => (error === null ? resolve() : reject(error))
      const onWritten = (error: Error | null): void => {
        if (error === null && needsSync) fdatasync(this.#file.fd, onSynced)
        else onSynced(error)
      }
      // An exception here rejects the promise.
      const written = mayBlock ? writevSync(this.#file.fd, buffers, start) : 0
      this.#write(pages, buffers, written, onWritten)
    })
    return this.#writing
  }

  /** Writes the rest of `pages`, of which `written` bytes are already in the file. */
  #write(
    pages: Uint8Array,
    buffers: readonly Uint8Array[],
    written: number,
    done: (error: Error | null) => void,
  ): void {
    if (written >= pages.length) return done(null)
    // After a short write, writing the rest produces the actual error.
    const rest = written === 0 ? buffers : [pages.subarray(written)]
    writev(this.#file.fd, rest, this.#pages.start + written, (error, count) => {
      if (error !== null) done(error)
      else this.#write(pages, buffers, written + count, done)
    })
  }

  /** Waits for the write in flight, which could otherwise hit a reused file descriptor. */
  async close(): Promise<void> {
    await this.#writing.catch(() => undefined)
    this.#pages.release()
    // The next start reads the whole file twice, and 24 MiB of zeros cost 35 ms of CPU time.
    await this.#file.truncate(this.#pages.end).catch(() => undefined)
    await this.#file.close()
  }
}
