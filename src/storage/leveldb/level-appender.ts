/**
 * Appends entries to the log file of a closed LevelDB database, in LevelDB's own format. LevelDB
 * finds them the next time it opens the database.
 *
 * Entries are rarely read until then (level-reader.ts), so they need no place in LevelDB's memory,
 * and none in the page cache. Past the cache, a write of 160 kB takes 40 to 75% less CPU time.
 */

import { constants } from 'node:fs'
import { open, readdir, statfs, type FileHandle } from 'node:fs/promises'
import { join } from 'node:path'

import { LastPages, PAGE_BYTES } from './last-pages.ts'
import { newestLogFile } from './level-files.ts'
import { putRecord } from './level-log.ts'
import { NO_FILE, PADDING_BYTES } from './page-write.ts'
import type { PageWriter } from './page-writer.ts'

export interface AppendedFile {
  readonly name: string
  readonly isDirect: boolean
}

/** A small file that is repeatedly overwritten in place, without a sync. */
export interface OverwritableFile {
  /** A file in memory has none. */
  readonly fd?: number
  rewrite(bytes: Uint8Array): Promise<void>
  close(): Promise<void>
}

export interface AppendOptions {
  /** See RaftLogStore.append. */
  readonly mayBlock?: boolean
  /** Overwrites that file once the entry is synced. */
  readonly mark?: { readonly file: OverwritableFile; readonly bytes: Uint8Array }
}

export interface LevelAppender {
  /** The log file's name, and the end of its last entry. Both are absent if there is no file. */
  readonly name?: string
  readonly end?: number
  /** Whether writes bypass the page cache. Absent if there is no file. */
  readonly isDirect?: boolean
  /**
   * Resolves when the entry is written and synced. Do not change `value` until then. One call at a
   * time, with increasing `sequence`.
   */
  put(sequence: number, key: Uint8Array, value: Uint8Array, options?: AppendOptions): Promise<void>
  close(): Promise<void>
}

/** The moment of the sync: as part of the write (O_DSYNC), after it (fdatasync), or never. */
export type Sync = 'with-write' | 'after-write' | 'never'

/** O_DSYNC saves a system call, but outside Linux it may not flush the disk's cache. */
export const SYNC: Sync = process.platform === 'linux' ? 'with-write' : 'after-write'

/**
 * LevelDB must have opened and closed the database, so that its log file is empty. Do not open it
 * again until the appender is closed. Appenders may share a `writer`, if none is used again after
 * the next one's first put.
 */
export async function openAppender(
  directory: string,
  sync: Sync,
  writer: PageWriter,
): Promise<LevelAppender> {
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
  const direct = sync === 'with-write' ? await openDirect(path, flags, writer) : undefined
  if (direct === undefined) return new FileAppender(name, file, sync, writer)
  await file.close()
  try {
    await direct.datasync()
    return new FileAppender(name, direct, sync, writer, (await direct.stat()).size)
  } catch (error) {
    await direct.close()
    throw error
  }
}

/** The types of ext4 and XFS. On Btrfs, a short direct write takes half as long again. */
export const DIRECT_FILE_SYSTEMS = new Set([0xef53, 0x5846_5342])

/** Returns undefined if direct writes would be slow, or are refused. */
async function openDirect(
  path: string,
  flags: number,
  writer: PageWriter,
): Promise<FileHandle | undefined> {
  let file: FileHandle | undefined
  try {
    if (!DIRECT_FILE_SYSTEMS.has((await statfs(path)).type)) return undefined
    file = await open(path, flags | constants.O_DIRECT)
    await file.write(writer.memory.zeros, 0, PAGE_BYTES, 0)
    return file
  } catch {
    await file?.close()
    return undefined
  }
}

/** The first bytes of an unused log file, even a preallocated one. */
const EMPTY = Buffer.alloc(7)

/** After longer entries, padding costs as much as it saves. */
const LONG_BYTES = 64 * 1024

class FileAppender implements LevelAppender {
  readonly name: string
  readonly isDirect: boolean
  readonly #file: FileHandle
  readonly #sync: Sync
  readonly #writer: PageWriter
  readonly #pages: LastPages
  /** The end of the written part of the file, including zeros. */
  #written = 0
  /**
   * A direct write that ends after this position needs a sync of its own. Before Linux 6.7, ext4
   * completes such a write before the file's new size is durable, even with O_DSYNC.
   */
  #durableSize: number
  #writing = Promise.resolve()

  /** Pass `durableSize` if and only if the file is open for direct writes. */
  constructor(
    name: string,
    file: FileHandle,
    sync: Sync,
    writer: PageWriter,
    durableSize?: number,
  ) {
    this.name = name
    this.isDirect = durableSize !== undefined
    this.#file = file
    this.#sync = sync
    this.#writer = writer
    this.#pages = new LastPages(writer.memory.pages)
    this.#durableSize = durableSize ?? Infinity
  }

  get end(): number {
    return this.#pages.end
  }

  put(
    sequence: number,
    key: Uint8Array,
    value: Uint8Array,
    options: AppendOptions = {},
  ): Promise<void> {
    const pieces = putRecord(this.#pages.end, sequence, key, value)
    this.#writing = this.#write(pieces, 0, value.length < LONG_BYTES, options)
    return this.#writing
  }

  /** Writes the pieces from position `from` on. */
  #write(
    pieces: readonly Buffer[],
    from: number,
    isShort: boolean,
    options: AppendOptions,
  ): Promise<void> {
    const next = this.#pages.append(pieces, from)
    const { start, end, length } = this.#pages
    const isPadded = isShort && end > this.#written
    if (isPadded) this.#written = start + length + PADDING_BYTES
    const isExtending = start + length > this.#durableSize
    if (isExtending) this.#durableSize = start + length
    const needsSync = isExtending || this.#sync === 'after-write'
    const mark = next === pieces.length ? options.mark : undefined
    if (mark !== undefined) this.#writer.memory.mark.set(mark.bytes)
    const markFd = mark?.file.fd ?? NO_FILE
    const write = { fd: this.#file.fd, position: start, length, isPadded, needsSync, markFd }
    const written = this.#writer.write(write, options.mayBlock === true)
    if (next === pieces.length) return written
    return written.then(() => this.#write(pieces, next, isShort, options))
  }

  /** Waits for the write in flight, which could otherwise hit a reused file descriptor. */
  async close(): Promise<void> {
    await this.#writing.catch(() => undefined)
    // The next start reads the whole file twice, and 24 MiB of zeros cost 35 ms of CPU time.
    await this.#file.truncate(this.#pages.end).catch(() => undefined)
    await this.#file.close()
  }
}
