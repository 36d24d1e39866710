/**
 * Runs the writes of one Raft log on a thread of their own. libuv's pool has a few threads for the
 * whole process, and LevelDB, a hung file system or a program that embeds the server can hold them
 * all.
 *
 * The thread costs 8 MiB and 30 ms of CPU time, so a start does without it. Until it runs, a write
 * goes to the pool only if the pool has just answered a probe; a late answer starts the thread.
 * Without a thread (memory is too small, the system refuses one, or its file is missing), all
 * writes go to the pool.
 *
 * Rejected: polling instead of sleeping during a write. One member gets 10% more puts, but p99
 * latency doubles and CPU time rises by 40%.
 */

import { fstat } from 'node:fs'
import { Worker } from 'node:worker_threads'

import { ASKED, DONE, LogPageMemory, type PageWrite } from './page-write.ts'

/** The thread starts after this many writes. A start makes about five. */
const WRITES_WITHOUT_THREAD = 16
/** It also starts if the pool leaves a probe unanswered this long. */
const PROBE_MS = 20
/** This is the file's name after the build. */
const WORKER_FILE = new URL('./append-worker.js', import.meta.url)

/** Node 20 has this function, but the types of ES2023 lack it. */
const { waitAsync } = Atomics as unknown as {
  readonly waitAsync: (array: Int32Array, at: number, value: number) => { value: unknown }
}

export class PageWriter {
  readonly #workerFile: URL
  #memory: LogPageMemory | undefined
  #state: 'unstarted' | 'starting' | 'running' | 'gone' = 'unstarted'
  #thread: Worker | undefined
  #writeCount = 0
  /** Ends the wait of a write that has probed the pool. */
  #onReady: (() => void) | undefined
  /** The reason why the thread ended. */
  #error: Error | undefined

  constructor(workerFile = WORKER_FILE) {
    this.#workerFile = workerFile
  }

  static withoutThread(): PageWriter {
    const writer = new PageWriter()
    writer.#state = 'gone'
    return writer
  }

  /** Allocated on first use, because a log in memory needs none. */
  get memory(): LogPageMemory {
    return (this.#memory ??= new LogPageMemory())
  }

  /** One call at a time. With `mayBlock`, the calling thread writes. */
  async write(write: PageWrite, mayBlock: boolean): Promise<void> {
    if (mayBlock) return this.memory.writeSync(write)
    if (this.#state === 'unstarted' || this.#state === 'starting') await this.#probe(write.fd)
    const thread = this.#thread
    if (this.#state !== 'running' || thread === undefined) return this.memory.writeInPool(write)
    const { counts } = this.memory
    this.memory.store(write)
    const before = Atomics.add(counts, ASKED, 1)
    // Unlike a write in the pool, waitAsync does not keep the process alive.
    thread.ref()
    // All waits share one lock in V8. The thread needs it to wake up, so we start waiting first.
    const done = waitAsync(counts, DONE, before).value
    Atomics.notify(counts, ASKED)
    await done
    while (Atomics.load(counts, DONE) === before) {
      if (this.#error !== undefined) throw this.#error
      await waitAsync(counts, DONE, before).value
    }
    thread.unref()
  }

  /** Call it after the last write has ended. */
  close(): void {
    this.#state = 'gone'
    void this.#thread?.terminate()
  }

  /** Resolves when the pool has answered or the thread runs, whichever comes first. */
  async #probe(fd: number): Promise<void> {
    if (++this.#writeCount > WRITES_WITHOUT_THREAD) this.#start()
    const timer = setTimeout(() => this.#start(), PROBE_MS)
    await new Promise<void>((resolve) => {
      this.#onReady = resolve
      fstat(fd, () => resolve())
    })
    clearTimeout(timer)
  }

  #start(): void {
    if (this.#state !== 'unstarted') return
    this.#state = 'starting'
    try {
      const resourceLimits = { maxYoungGenerationSizeMb: 1 }
      // The host's options could load modules through the pool.
      const options = { workerData: this.memory.shared, execArgv: [], env: {}, resourceLimits }
      this.#thread = new Worker(this.#workerFile, options)
        .once('message', () => this.#onRunning())
        .on('error', (error) => this.#onEnded(error))
        .on('exit', () => this.#onEnded(new Error("the log's thread has ended")))
      this.#thread.unref()
    } catch {
      this.#state = 'gone'
    }
  }

  #onRunning(): void {
    if (this.#state === 'starting') this.#state = 'running'
    this.#onReady?.()
  }

  #onEnded(error: Error): void {
    this.#state = 'gone'
    this.#error ??= error
    Atomics.notify(this.memory.counts, DONE)
  }
}
