/**
 * Reads a database's tables for a scan, one at a time. For a large database, a worker thread reads
 * them and verifies their records, because checksums are a fifth of a restore's time.
 *
 *     scan     ── table 2 ──►  thread: file → shared memory, checksums of its records
 *     table 1  ◄── verified ───┘
 *
 * Without a thread (a small database, one CPU, or none available), the scan verifies them itself.
 */

import { availableParallelism } from 'node:os'
import { Worker } from 'node:worker_threads'

import { readTable, type ReadTable } from './level-files.ts'
import { fileName, type LiveTable } from './level-manifest.ts'

/** A request to the worker thread (table-worker.ts). */
export interface TableRequest {
  readonly directory: string
  readonly number: number
  readonly size: number
  readonly memory: SharedArrayBuffer
}

/** The part of Worker that the reader uses. */
export interface TableThread {
  postMessage(request: TableRequest): void
  /** The message says whether the table was read and all its records are intact. */
  on(event: 'message', listener: (isWhole: boolean) => void): unknown
  on(event: 'error' | 'exit', listener: () => void): unknown
  terminate(): unknown
}

export interface TableThreads {
  /** A smaller database is read faster than a thread starts. */
  readonly fromBytes: number
  /** May throw if the system cannot start another thread. */
  start(): TableThread
}

export const TABLE_THREADS: TableThreads = {
  fromBytes: availableParallelism() > 1 ? 64 * 1024 * 1024 : Infinity,
  // This is the file's name after the build.
  start: () => new Worker(new URL('./table-worker.js', import.meta.url)),
}

export const NO_THREADS: TableThreads = {
  fromBytes: Infinity,
  start: () => {
    throw new Error('no thread is wanted')
  },
}

export type CheckedTable = ReadTable & {
  /** Whether all its records have been verified. */
  readonly isChecked: boolean
}

interface Reading {
  readonly table: LiveTable
  readonly memory: Buffer
  readonly resolve: (read: CheckedTable | Promise<CheckedTable>) => void
}

export class TableReader {
  readonly #directory: string
  #thread: TableThread | undefined
  #reading: Reading | undefined

  /** `bytes` is the total size of the tables to be read. */
  constructor(directory: string, bytes: number, threads: TableThreads) {
    this.#directory = directory
    this.#thread = bytes < threads.fromBytes ? undefined : this.#start(threads)
    this.#reading = undefined
  }

  /** Allocates a buffer for tables up to this size. */
  memory(bytes: number): Buffer {
    return this.#thread === undefined
      ? Buffer.allocUnsafeSlow(bytes)
      : Buffer.from(new SharedArrayBuffer(bytes))
  }

  /** Reads a table into a buffer from `memory()`. One call at a time. */
  read(table: LiveTable, memory: Buffer): Promise<CheckedTable> {
    const { buffer } = memory
    const thread = this.#thread
    if (thread === undefined || !(buffer instanceof SharedArrayBuffer)) {
      return this.#readHere(table, memory)
    }
    return new Promise((resolve) => {
      this.#reading = { table, memory, resolve }
      const { number, size } = table
      thread.postMessage({ directory: this.#directory, number, size, memory: buffer })
    })
  }

  /** A read in flight still resolves. */
  close(): void {
    this.#thread?.terminate()
  }

  #start(threads: TableThreads): TableThread | undefined {
    try {
      const thread = threads.start()
      thread.on('message', (isWhole) => this.#onAnswer(isWhole))
      thread.on('error', () => this.#onEnded())
      thread.on('exit', () => this.#onEnded())
      return thread
    } catch {
      return undefined
    }
  }

  /**
   * A table that failed in the thread is read again here, so errors are the same as without a
   * thread.
   */
  #onAnswer(isWhole: boolean): void {
    const reading = this.#reading
    this.#reading = undefined
    if (reading === undefined) return
    const { table, memory, resolve } = reading
    const { number, size } = table
    if (!isWhole) resolve(this.#readHere(table, memory))
    else
      resolve({ name: fileName(number, 'ldb'), content: memory.subarray(0, size), isChecked: true })
  }

  #onEnded(): void {
    this.#thread = undefined
    this.#onAnswer(false)
  }

  async #readHere(table: LiveTable, memory: Buffer): Promise<CheckedTable> {
    return { ...(await readTable(this.#directory, table, memory)), isChecked: false }
  }
}
