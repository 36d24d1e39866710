/**
 * One write of whole pages to a log file, from memory that two threads share.
 *
 *     pages, 16 MiB | zeros, 256 KiB | the write's fields | asked, done | the durable mark
 *
 * append-worker.ts loads this file, so it imports nothing from the project.
 */

import { fdatasync, fdatasyncSync, writeSync, writev, writevSync } from 'node:fs'
import { promisify } from 'node:util'

/** A longer entry takes several writes. The system maps only the part that has been used. */
const PAGES_BYTES = 16 * 1024 * 1024
/**
 * Padding after an entry that reaches into unwritten space. Overwriting zeros halves the sync time
 * of a 5 KB entry, because the file system has no new block to record.
 */
export const PADDING_BYTES = 256 * 1024
const FIELDS_AT = PAGES_BYTES + PADDING_BYTES
const FIELD_COUNT = 6
const COUNTS_AT = FIELDS_AT + 8 * FIELD_COUNT
const MARK_AT = COUNTS_AT + 8
export const MARK_BYTES = 28
export const NO_FILE = -1
/** The positions in `counts` of the number of writes that were handed over, and completed. */
export const ASKED = 0
export const DONE = 1

export interface PageWrite {
  readonly fd: number
  readonly position: number
  /** The number of bytes to take from the start of `pages`. */
  readonly length: number
  readonly isPadded: boolean
  /** Whether fdatasync follows the write. */
  readonly needsSync: boolean
  /** The file that gets `mark` after that, or NO_FILE. */
  readonly markFd: number
}

/** Returns zeros that start at a page boundary: V8 maps pages for a growable buffer. */
function alignedMemory(length: number): SharedArrayBuffer {
  const Growable = SharedArrayBuffer as new (length: number, options: object) => SharedArrayBuffer
  return new Growable(length, { maxByteLength: length })
}

export class LogPageMemory {
  readonly shared: SharedArrayBuffer
  readonly pages: Buffer
  readonly zeros: Buffer
  readonly counts: Int32Array
  readonly mark: Buffer
  readonly #fields: Float64Array
  readonly #empty: Buffer

  constructor(shared = alignedMemory(MARK_AT + MARK_BYTES)) {
    this.shared = shared
    this.pages = Buffer.from(shared, 0, PAGES_BYTES)
    this.zeros = Buffer.from(shared, PAGES_BYTES, PADDING_BYTES)
    this.counts = new Int32Array(shared, COUNTS_AT, 2)
    this.mark = Buffer.from(shared, MARK_AT, MARK_BYTES)
    this.#fields = new Float64Array(shared, FIELDS_AT, FIELD_COUNT)
    this.#empty = Buffer.from(shared, 0, 0)
  }

  /** Stores the write for the other thread. */
  store(write: PageWrite): void {
    const fields = this.#fields
    fields[0] = write.fd
    fields[1] = write.position
    fields[2] = write.length
    fields[3] = Number(write.isPadded)
    fields[4] = Number(write.needsSync)
    fields[5] = write.markFd
  }

  load(): PageWrite {
    const fields = this.#fields
    return {
      fd: fields[0] ?? 0,
      position: fields[1] ?? 0,
      length: fields[2] ?? 0,
      isPadded: fields[3] === 1,
      needsSync: fields[4] === 1,
      markFd: fields[5] ?? NO_FILE,
    }
  }

  writeSync(write: PageWrite): void {
    let written = 0
    while (written < write.length) {
      written += writevSync(write.fd, this.#rest(write, written), write.position + written)
    }
    if (write.needsSync) fdatasyncSync(write.fd)
    if (write.markFd !== NO_FILE) writeSync(write.markFd, this.mark, 0, MARK_BYTES, 0)
  }

  async writeInPool(write: PageWrite): Promise<void> {
    let written = 0
    while (written < write.length) {
      const rest = this.#rest(write, written)
      written += (await promisify(writev)(write.fd, rest, write.position + written)).bytesWritten
    }
    if (write.needsSync) await promisify(fdatasync)(write.fd)
    if (write.markFd !== NO_FILE) await promisify(writev)(write.markFd, [this.mark], 0)
  }

  /**
   * After a short write, writing the rest produces the actual error. With two buffers, every write
   * is a pwritev, which is the call that the slow-disk bench delays. The empty one goes first,
   * because libuv would make a second call for an empty last one.
   */
  #rest({ length, isPadded }: PageWrite, written: number): Buffer[] {
    const pages = this.pages.subarray(written, length)
    return isPadded && written === 0 ? [pages, this.zeros] : [this.#empty, pages]
  }
}
