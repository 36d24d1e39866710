/**
 * The blocks of the Raft log, in segments below its directory:
 *
 *     segment-000007        full: no block is added to it any more
 *     segment-000008        the newest blocks
 *     segment-000009        prepared: the next one, still empty
 *
 *     segment-000009.new    while it is made; a start removes it
 *     segment-000006.old    while it is removed; a start goes on with that
 *
 * Why segments: in one LevelDB each block is written twice, to its log file and to a table, whose
 * sync holds up that of the log; then it is deleted, and the tables are merged. A full segment goes
 * as it is, once nothing in it is needed.
 *
 * Invariant: what has a segment's name is a whole database. Blocks go to the newest segment alone,
 * so that the order of their numbers is the order of the blocks.
 */

import { join } from 'node:path'

import { assert } from '../../base/assert.ts'
import type { Logger } from '../../base/ports.ts'
import { reasonOf } from '../../base/reason.ts'
import type { Files } from '../files.ts'
import { LogSegment } from './log-segment.ts'
import type { StorageFailure } from '../failure.ts'

const SEGMENT_NAME = /^segment-(\d{6,})$/
const LEFTOVER_NAME = /^segment-\d{6,}\.(new|old)$/
const UNFINISHED = '.new'
const REMOVED = '.old'

/** LevelDB's log file has room for the blocks of a segment and what it puts around them. */
const LOG_FILE_FACTOR = 1.25

export type OpenedLogSegment = { readonly ok: true; readonly segment: LogSegment } | StorageFailure

/** Told what failed, such as 'closing a segment of': the log can keep its promises no longer. */
export type LogFailure = (doing: string, error: unknown) => void

export interface LogSegmentsOptions {
  readonly files: Files
  readonly logger: Logger
  readonly onFailure: LogFailure
  /** Whether what is appended is on disk when its append resolves. */
  readonly isSynced: boolean
}

export class LogSegments {
  readonly #options: LogSegmentsOptions
  readonly #files: Files
  readonly #directory: string
  /** Oldest first. The last one takes the blocks; the others are closed. */
  #segments: readonly LogSegment[]
  /** The one after them, once it is ready. */
  #next: LogSegment | undefined
  #preparing: Promise<void> | undefined

  /** The caller sees to it that nobody else uses `directory`. */
  constructor(options: LogSegmentsOptions, directory: string) {
    this.#options = options
    this.#files = options.files
    this.#directory = directory
    this.#segments = []
    this.#next = undefined
    this.#preparing = undefined
  }

  /**
   * What is there, to be read: each segment until the next one is asked for. Makes the first one when
   * there is none. To be called once, before anything else, and until it ends: then blocks can be
   * added.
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
    await this.#newest.startAppending(this.#options.isSynced)
  }

  /** Resolves when it is on disk. One at a time, in order. */
  append(sequence: number, bytes: Buffer, mayBlock = false): Promise<void> {
    const { logSegmentBytes } = this.#files
    if (this.#newest.bytes >= logSegmentBytes) this.#turnToNext()
    const appended = this.#newest.append(sequence, bytes, mayBlock)
    if (this.#newest.bytes >= logSegmentBytes / 2) this.#prepareNext()
    return appended
  }

  /** Whether there are segments whose blocks all come before `sequence`. */
  hasBefore(sequence: number): boolean {
    return this.#segments.some((segment) => this.#isBefore(segment, sequence))
  }

  /** Removes them. */
  async removeBefore(sequence: number): Promise<void> {
    const removed = this.#segments.filter((segment) => this.#isBefore(segment, sequence))
    this.#segments = this.#segments.filter((segment) => !removed.includes(segment))
    for (const segment of removed) {
      const { directory } = segment
      await segment.close()
      await this.#files.move(directory, directory + REMOVED)
      await this.#files.remove(directory + REMOVED)
    }
  }

  async close(): Promise<void> {
    await this.#preparing
    await Promise.all([...this.#segments, this.#next].map(async (segment) => segment?.close()))
  }

  get #newest(): LogSegment {
    const newest = this.#segments.at(-1)
    assert(newest !== undefined, 'a log has a segment')
    return newest
  }

  #isBefore(segment: LogSegment, sequence: number): boolean {
    return segment !== this.#newest && segment.lastSequence < sequence
  }

  /** While the next one is not ready, blocks go on into the one in use. */
  #turnToNext(): void {
    const next = this.#next
    if (next === undefined) return
    const full = this.#newest
    this.#segments = [...this.#segments, next]
    this.#next = undefined
    this.#preparing = undefined
    full.close().catch((error: unknown) => this.#options.onFailure('closing a segment of', error))
  }

  /** Beside the appends. */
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

  /** A new one, whole and durable before it has its name, and ready to take blocks. */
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
    await segment.startAppending(this.#options.isSynced)
    return { ok: true, segment }
  }

  /** Before a block comes: a sync that need not record a new size takes a third less. */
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

  /** The numbers of what is there, in order. Removes what a crash left half made or half removed. */
  async #find(): Promise<readonly number[]> {
    await this.#files.makeMovable?.(this.#directory, 'segment-')
    const names = await this.#files.names(this.#directory)
    for (const name of names) {
      if (LEFTOVER_NAME.test(name)) await this.#files.remove(join(this.#directory, name))
    }
    const numbers = names.flatMap((name) => SEGMENT_NAME.exec(name)?.[1] ?? []).map(Number)
    return numbers.sort((a, b) => a - b)
  }

  #pathOf(number: number): string {
    return join(this.#directory, `segment-${String(number).padStart(6, '0')}`)
  }
}
