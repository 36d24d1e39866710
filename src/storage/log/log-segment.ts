/**
 * One segment of the Raft log: a separate LevelDB database that holds a run of blocks.
 *
 *   01 <sequence>   a block (log-block.ts), so that key order is the order of writing
 *
 * LevelDB creates and reads the segment, but is closed while blocks are appended
 * (level-appender.ts). So blocks are rewritten as tables only when LevelDB recovers them at a
 * start.
 */

import { assert } from '../../base/assert.ts'
import type { Files } from '../files.ts'
import type { AppendedFile, AppendOptions, LevelAppender } from '../leveldb/level-appender.ts'
import type { LevelDatabase } from '../leveldb/level.ts'
import type { PageWriter } from '../leveldb/page-writer.ts'
import { asBuffer, readUint64, writeUint64 } from '../uint64.ts'
import type { StorageFailure } from '../failure.ts'

const BLOCK_PREFIX = 1
const BLOCK_KEY_BYTES = 9
const READ_BLOCKS = 1000
const READ_BATCH_BYTES = 4 * 1024 * 1024

/** The write buffer fits a whole segment, so LevelDB makes a single table of it. */
const LEVEL_OPTIONS = {
  writeBufferSize: 128 * 1024 * 1024,
  cacheSize: 1024 * 1024,
  maxFileSize: 16 * 1024 * 1024,
  maxOpenFiles: 100,
}

export type StoredBlockEntry = readonly [key: Uint8Array, value: Uint8Array]

/** Consecutive blocks of one segment. */
export interface BlockSpan {
  /** Recovered blocks are in tables, and appended ones in the log file. */
  readonly form: 'recovered' | 'appended'
  readonly firstSequence: number
  readonly lastSequence: number
  /** Offsets in the log file. For recovered blocks, only their difference has a meaning. */
  readonly start: number
  readonly end: number
}

export class LogSegment {
  readonly number: number
  directory: string
  readonly #files: Files
  /** Set while the segment is being read. */
  #db: LevelDatabase | undefined
  /** Set while blocks are being appended. */
  #appender: LevelAppender | undefined
  #file: AppendedFile | undefined
  #closing: Promise<void>
  #bytes: number
  #lastSequence: number

  constructor(files: Files, number: number, directory: string) {
    this.number = number
    this.directory = directory
    this.#files = files
    this.#db = undefined
    this.#appender = undefined
    this.#closing = Promise.resolve()
    this.#bytes = 0
    this.#lastSequence = 0
  }

  /** Opens the segment for reading, and creates it if necessary. Returns undefined on success. */
  async open(): Promise<StorageFailure | undefined> {
    // LevelDB's recovery would replace the file that the appender writes.
    assert(this.#isClosed, 'a segment is closed before LevelDB opens it')
    const opened = await this.#files.openLevel(this.directory, LEVEL_OPTIONS)
    if (!opened.ok) return opened
    this.#db = opened.db
    return undefined
  }

  /** The size of the blocks that were read or appended. */
  get bytes(): number {
    return this.#bytes
  }

  /** The sequence of the newest block that was read or appended; 0 when there is none. */
  get lastSequence(): number {
    return this.#lastSequence
  }

  /** The offset at which the next block will be appended. */
  get end(): number {
    return this.#appender?.end ?? this.#bytes
  }

  /** See LevelAppender. */
  get isDirect(): boolean {
    return this.#appender?.isDirect === true
  }

  /** Yields the blocks from `sequence` on, in order. Call it once, while the segment is open. */
  async *read(sequence: number): AsyncGenerator<readonly StoredBlockEntry[]> {
    assert(this.#db !== undefined, 'a segment is open while it is read')
    const iterator = this.#db.iterator({
      gte: blockKey(sequence),
      highWaterMarkBytes: READ_BATCH_BYTES,
    })
    try {
      for (;;) {
        const batch = await iterator.nextv(READ_BLOCKS)
        const last = batch.at(-1)
        if (last === undefined) return
        for (const [, { length }] of batch) this.#bytes += length
        this.#lastSequence = readUint64(asBuffer(last[0]), 1)
        yield batch
      }
    } finally {
      await iterator.close()
    }
  }

  /** Allows appends. Call it once, after the segment has been opened and closed. */
  async startAppending(isSynced: boolean, writer: PageWriter): Promise<void> {
    assert(this.#isClosed, 'a segment is closed before it takes blocks')
    this.#appender = await this.#files.openAppender(this.directory, isSynced, writer)
    const { name } = this.#appender
    if (name !== undefined) this.#file = { name, isDirect: this.isDirect }
  }

  /** Reads durable blocks without LevelDB, so appends may go on. */
  async readSpan({
    form,
    firstSequence,
    lastSequence,
    start,
    end,
  }: BlockSpan): Promise<Uint8Array[]> {
    const file = form === 'appended' ? this.#file : undefined
    return this.#files.readValues(this.directory, {
      firstKey: blockKey(firstSequence),
      lastKey: blockKey(lastSequence),
      ...(file && { appended: { ...file, start, end } }),
    })
  }

  async moveTo(directory: string): Promise<void> {
    await this.close()
    await this.#files.move(this.directory, directory)
    this.directory = directory
  }

  /** Resolves when the block is on disk. */
  append(sequence: number, bytes: Buffer, options: AppendOptions): Promise<void> {
    assert(this.#appender !== undefined, 'a segment takes blocks after startAppending')
    assert(sequence > this.#lastSequence, 'the blocks of a segment ascend')
    this.#bytes += bytes.length
    this.#lastSequence = sequence
    return this.#appender.put(sequence, blockKey(sequence), bytes, options)
  }

  /** May be called more than once. Resolves when everything is closed. */
  close(): Promise<void> {
    const before = this.#closing.catch(() => undefined)
    this.#closing = before.then(() => this.#close())
    return this.#closing
  }

  get #isClosed(): boolean {
    return this.#db === undefined && this.#appender === undefined
  }

  async #close(): Promise<void> {
    const db = this.#db
    const appender = this.#appender
    this.#db = undefined
    this.#appender = undefined
    await db?.close()
    await appender?.close()
  }
}

/** The key at which a block is stored. */
export function blockKey(sequence: number): Buffer {
  const key = Buffer.allocUnsafe(BLOCK_KEY_BYTES)
  key[0] = BLOCK_PREFIX
  writeUint64(key, sequence, 1)
  return key
}
