/**
 * Reads the tables of a database for a scan, one at a time. Those of a large one are read in a thread
 * that checks their records too: checksums are a fifth of what a restore takes.
 *
 *     scan     ── table 2 ──►  thread: file → shared memory, checksums of its records
 *     table 1  ◄─ it is whole ─┘
 *
 * Without a thread (a small database, one processor, no thread to be had) the scan checks them itself.
 */

import { availableParallelism } from 'node:os'
import { Worker } from 'node:worker_threads'

import { readTable, type ReadTable } from './level-files.ts'
import { fileName, type LiveTable } from './level-manifest.ts'

/** What the thread is asked for (table-worker.ts). */
export interface TableRequest {
  readonly directory: string
  readonly number: number
  readonly size: number
  readonly memory: SharedArrayBuffer
}

/** What is used of a Worker. */
export interface TableThread {
  postMessage(request: TableRequest): void
  /** Whether the table is in the memory, and every record in it whole. */
  on(event: 'message', listener: (isWhole: boolean) => void): unknown
  on(event: 'error' | 'exit', listener: () => void): unknown
  terminate(): unknown
}

export interface TableThreads {
  /** A smaller database is read before a thread has started. */
  readonly fromBytes: number
  /** May throw where the system has none left. */
  start(): TableThread
}

export const TABLE_THREADS: TableThreads = {
  fromBytes: availableParallelism() > 1 ? 64 * 1024 * 1024 : Infinity,
  // The name of the file as it is compiled.
  start: () => new Worker(new URL('./table-worker.js', import.meta.url)),
}

export const NO_THREADS: TableThreads = {
  fromBytes: Infinity,
  start: () => {
    throw new Error('no thread is wanted')
  },
}

export type CheckedTable = ReadTable & {
  /** Each record in it is known to be as it was written. */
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

  /** `bytes` of all tables that are to be read. */
  constructor(directory: string, bytes: number, threads: TableThreads) {
    this.#directory = directory
    this.#thread = bytes < threads.fromBytes ? undefined : this.#start(threads)
    this.#reading = undefined
  }

  /** For tables up to this size. */
  memory(bytes: number): Buffer {
    return this.#thread === undefined
      ? Buffer.allocUnsafeSlow(bytes)
      : Buffer.from(new SharedArrayBuffer(bytes))
  }

  /** Into `memory`, which this reader has given. One at a time. */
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

  /** What is being read still comes. */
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

  /** What is wrong with a table is found out here, in the same way as without a thread. */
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
