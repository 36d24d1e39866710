/**
 * Stores the blocks of the Raft log in segments:
 *
 *     segment-000007        full, closed for appends
 *     segment-000008        the newest blocks
 *     segment-000009        prepared: the next one, still empty
 *
 *     segment-000009.new    being created; a start removes it
 *     segment-000006.old    in the tail, which only followers need; a start removes it
 *
 * A single LevelDB would write each block twice, to its log file and to a table, and the table's
 * sync would delay the log's. Deleting blocks would then cause table merges. A full segment is
 * simply removed once none of its blocks is needed.
 *
 * Invariant: a directory with a segment's name is a complete database. Blocks go only to the newest
 * segment, so segment order is block order.
 */

import { join } from 'node:path'

import { assert } from '../../base/assert.ts'
import type { Logger } from '../../base/ports.ts'
import { reasonOf } from '../../base/reason.ts'
import { SerialQueue } from '../../base/serial-queue.ts'
import type { Entry } from '../../raft/types.ts'
import type { Files } from '../files.ts'
import { UNLIMITED_SPACE, type DiskSpace } from '../free-space.ts'
import type { AppendOptions } from '../leveldb/level-appender.ts'
import { PageWriter } from '../leveldb/page-writer.ts'
import { decodeBlock, type StoredBlock } from './log-block.ts'
import { LogIndex, type BlockRun } from './log-index.ts'
import { LogSegment } from './log-segment.ts'
import type { StorageFailure } from '../failure.ts'

const SEGMENT_NAME = /^segment-(\d{6,})$/
const LEFTOVER_NAME = /^segment-\d{6,}\.(new|old)$/
const UNFINISHED = '.new'
const RETIRED = '.old'

/**
 * Sizes LevelDB's log file for a segment's blocks plus LevelDB's framing, which adds 38 bytes to a
 * block. A block with an entry has at least 75. Large blocks may still pass the end of the file.
 */
const LOG_FILE_FACTOR = 1.5

export type OpenedLogSegment = { readonly ok: true; readonly segment: LogSegment } | StorageFailure

/** Reports a fatal failure. `doing` is a phrase such as 'closing a segment of'. */
export type LogFailure = (doing: string, error: unknown) => void

export interface LogSegmentsOptions {
  readonly files: Files
  readonly logger: Logger
  readonly onFailure: LogFailure
  /** Whether an append is synced before it resolves. */
  readonly isSynced: boolean
  readonly appendsInPool?: boolean
}

export class LogSegments {
  readonly index = new LogIndex()
  readonly #options: LogSegmentsOptions
  readonly #files: Files
  readonly #directory: string
  readonly #writer: PageWriter
  /** Oldest first. The last one takes the blocks; the others are closed. */
  #segments: readonly LogSegment[]
  /** The segments before the anchor, oldest first. */
  readonly #tail: LogSegment[] = []
  /** Keeps a segment in place while it is read, and bounds the memory and threads of reads. */
  readonly #queue = new SerialQueue()
  /** The offset of the block that was appended last. */
  #lastStart = 0
  #space: DiskSpace | undefined = UNLIMITED_SPACE
  /** The next segment, once it is ready. */
  #next: LogSegment | undefined
  #preparing: Promise<void> | undefined
  #isSealed = false

  /** The caller must have exclusive use of `directory`. */
  constructor(options: LogSegmentsOptions, directory: string) {
    this.#options = options
    this.#files = options.files
    this.#directory = directory
    this.#writer = options.appendsInPool === true ? PageWriter.withoutThread() : new PageWriter()
    this.#segments = []
    this.#next = undefined
    this.#preparing = undefined
  }

  /**
   * Yields the existing segments for reading; each stays open until the next is requested. Creates
   * the first segment if there is none. Iterate it once, to the end, before appending.
   */
  async *open(): AsyncGenerator<OpenedLogSegment> {
    const numbers = await this.#find()
    if (numbers.length === 0) {
      const created = await this.#create(1)
      if (created.ok) this.#segments = [created.segment]
      else yield created
      return
    }
    for (const number of numbers) {
      const segment = new LogSegment(this.#files, number, this.#pathOf(number))
      this.#segments = [...this.#segments, segment]
      yield (await segment.open()) ?? { ok: true, segment }
      await segment.close()
    }
    await this.#extend(this.#newest.directory)
    await this.#newest.startAppending(this.#options.isSynced, this.#writer)
  }

  /** Includes the prepared segment, because blocks will go there. */
  get folders(): string[] {
    return [...this.#segments, this.#next].flatMap((segment) => segment?.directory ?? [])
  }

  /** See LevelAppender. */
  get isDirect(): boolean {
    return this.#newest.isDirect
  }

  /** See RaftLogStore.diskSpace. A failed query returns the last reading, or else no limit. */
  async diskSpace(): Promise<DiskSpace | undefined> {
    this.#space = await this.#files.diskSpace?.(this.#directory).catch(() => this.#space)
    return this.#space
  }

  /** Resolves when the block is on disk. One call at a time, in order. */
  append(sequence: number, bytes: Buffer, options: AppendOptions = {}): Promise<void> {
    const { logSegmentBytes } = this.#files
    if (this.#isSealed || this.#newest.bytes >= logSegmentBytes) this.#rotate()
    this.#lastStart = this.#newest.end
    const appended = this.#newest.append(sequence, bytes, options)
    if (this.#newest.bytes >= logSegmentBytes / 2) this.#prepareNext()
    return appended
  }

  /** Whether the newest segment was sealed, and no block has gone to the next one yet. */
  get isSealed(): boolean {
    return this.#isSealed
  }

  /** Ends the newest segment before it is full. Resolves when the next one is ready. */
  async seal(): Promise<void> {
    this.#isSealed = true
    this.#prepareNext()
    await this.#preparing
  }

  /** Makes the block of the last `append` readable, once it is on disk. */
  onDurable(block: StoredBlock): void {
    assert(block.sequence === this.#newest.lastSequence, 'the durable block is the last appended')
    this.index.add(block, this.#newest, 'appended', this.#lastStart, this.#newest.end)
  }

  /** See RaftLogStore.read. */
  read(first: number, last: number): Promise<Entry[]> {
    return this.#queue.run(async () => {
      const run = this.index.find(first)
      if (run === undefined) throw new Error(`entry ${first} is not in the log`)
      const entries = entriesOf(run, await run.segment.readSpan(run))
      const end = Math.min(last, run.lastIndex) + 1
      return entries.slice(first - run.firstIndex, end - run.firstIndex)
    })
  }

  /** Whether there are segments whose blocks all come before `sequence`. */
  hasBefore(sequence: number): boolean {
    return this.#segments.some((segment) => this.#isBefore(segment, sequence))
  }

  /** Moves the segments whose blocks all come before `sequence` to the tail. */
  async retireBefore(sequence: number): Promise<void> {
    const retired = this.#segments.filter((segment) => this.#isBefore(segment, sequence))
    this.#segments = this.#segments.filter((segment) => !retired.includes(segment))
    for (const segment of retired) {
      await this.#queue.run(() => segment.moveTo(segment.directory + RETIRED))
      this.#tail.push(segment)
    }
  }

  /**
   * Gives up reading the entries up to `index`, and removes the part of the tail that has no
   * others.
   */
  async dropTail(index: number): Promise<void> {
    this.index.dropUpTo(index)
    const needed = this.index.firstSegment?.number ?? Infinity
    const count = this.#tail.filter(({ number }) => number < needed).length
    for (const { directory } of this.#tail.splice(0, count)) {
      assert(directory.endsWith(RETIRED), 'only a retired segment is removed', { directory })
      await this.#queue.run(() => this.#files.remove(directory))
    }
  }

  async close(): Promise<void> {
    await this.#preparing
    const closing = [...this.#segments, this.#next].map(async (segment) => segment?.close())
    await Promise.all(closing).finally(() => this.#writer.close())
  }

  get #newest(): LogSegment {
    const newest = this.#segments.at(-1)
    assert(newest !== undefined, 'a log has a segment')
    return newest
  }

  #isBefore(segment: LogSegment, sequence: number): boolean {
    return segment !== this.#newest && segment.lastSequence < sequence
  }

  /** Until the next segment is ready, blocks keep going into the current one. */
  #rotate(): void {
    const next = this.#next
    if (next === undefined) return
    const full = this.#newest
    assert(next.number === full.number + 1, 'segment order is block order', { next: next.number })
    this.#segments = [...this.#segments, next]
    this.#next = undefined
    this.#preparing = undefined
    this.#isSealed = false
    full.close().catch((error: unknown) => this.#options.onFailure('closing a segment of', error))
  }

  /** Runs in the background, concurrently with appends. */
  #prepareNext(): void {
    this.#preparing ??= this.#prepare(this.#newest.number + 1).catch((error: unknown) =>
      this.#options.onFailure('preparing a segment of', error),
    )
  }

  async #prepare(number: number): Promise<void> {
    const created = await this.#create(number)
    if (!created.ok) throw new Error(created.message)
    this.#next = created.segment
  }

  /**
   * Creates a segment that is ready for appends. It is complete and durable before it gets its
   * name.
   */
  async #create(number: number): Promise<OpenedLogSegment> {
    const path = this.#pathOf(number)
    const unfinished = new LogSegment(this.#files, number, path + UNFINISHED)
    const failure = await unfinished.open()
    if (failure !== undefined) return failure
    await unfinished.close()
    await this.#extend(unfinished.directory)
    await this.#files.syncTree(unfinished.directory)
    await this.#files.move(unfinished.directory, path)
    const segment = new LogSegment(this.#files, number, path)
    await segment.startAppending(this.#options.isSynced, this.#writer)
    return { ok: true, segment }
  }

  /** Preallocates the log file: a sync that need not record a new size is a third faster. */
  #extend(directory: string): Promise<void> {
    return this.#files
      .extendLogFile(directory, this.#files.logSegmentBytes * LOG_FILE_FACTOR)
      .catch((error: unknown) => {
        this.#options.logger.warn('cannot extend the log file', {
          directory,
          error: reasonOf(error),
        })
      })
  }

  /**
   * Returns the segment numbers in order, after removing the tail and half-created segments.
   */
  async #find(): Promise<readonly number[]> {
    await this.#files.makeMovable?.(this.#directory, 'segment-')
    await removeLeftovers(this.#files, this.#directory)
    const names = await this.#files.names(this.#directory)
    const numbers = names.flatMap((name) => SEGMENT_NAME.exec(name)?.[1] ?? []).map(Number)
    return numbers.sort((a, b) => a - b)
  }

  #pathOf(number: number): string {
    return join(this.#directory, `segment-${String(number).padStart(6, '0')}`)
  }
}

/** A log has a segment from its creation on, under a temporary name while it is made movable. */
export async function hasSegment(files: Files, directory: string): Promise<boolean> {
  for (const name of await files.names(directory)) {
    if (!name.startsWith('segment-')) continue
    if ((await files.names(join(directory, name))).length > 0) return true
  }
  return false
}

/** Removes the segments that a start does not need. Returns whether there were any. */
export async function removeLeftovers(files: Files, directory: string): Promise<boolean> {
  const names = (await files.names(directory)).filter((name) => LEFTOVER_NAME.test(name))
  for (const name of names) await files.remove(join(directory, name))
  return names.length > 0
}

/** Throws unless `values` are exactly the blocks of the run. */
function entriesOf(run: BlockRun, values: readonly Uint8Array[]): Entry[] {
  const entries: Entry[] = []
  for (let sequence = run.firstSequence; sequence <= run.lastSequence; sequence++) {
    const block = decodeBlock(values[sequence - run.firstSequence] ?? new Uint8Array())
    if (typeof block === 'string' || block.sequence !== sequence) {
      throw new Error(`group commit ${sequence} in ${run.segment.directory} is damaged`)
    }
    for (const entry of block.entries) entries.push(entry)
  }
  return entries
}
