/**
 * Writes the records of a state store to its database, unsynced, in batches, behind whoever puts them.
 * One write is under way at a time, and the first that fails ends the store.
 */

import type { Key } from '../../base/key.ts'
import type { FailStop } from '../fail-stop.ts'
import type { RecordCodec } from '../record-codec.ts'
import type { StateDatabase } from './state-database.ts'
import { WriteBuffer, type PendingWrite } from './write-buffer.ts'

/**
 * A batch is written when this much waits: its encoding takes about 0.3 ms of the main thread.
 * It is done there because handing packed batches to a worker thread costs the process more than it
 * saves the main thread. Larger batches save less, and hold it longer.
 */
const FLUSH_BYTES = 128 * 1024
/** Or when the oldest write has waited this long. */
const FLUSH_DELAY_MS = 10

export interface RecordFlusherPorts {
  readonly failStop: FailStop
  /** Ends the store. */
  readonly onError: (error: unknown) => void
  /** Told how long each batch took. */
  readonly onWritten: (seconds: number) => void
}

export class RecordFlusher {
  readonly #database: StateDatabase
  readonly #ports: RecordFlusherPorts
  readonly #codec: RecordCodec
  readonly #buffer: WriteBuffer
  /** Stored key of the last put, or of the last delete when there was no put. */
  #newestKey: Buffer | undefined
  #writing: Promise<void> | undefined
  #timer: NodeJS.Timeout | undefined
  #soon: NodeJS.Immediate | undefined
  #isEnded: boolean

  constructor(database: StateDatabase, codec: RecordCodec, ports: RecordFlusherPorts) {
    this.#database = database
    this.#codec = codec
    this.#ports = ports
    this.#buffer = new WriteBuffer()
    this.#newestKey = undefined
    this.#writing = undefined
    this.#timer = undefined
    this.#soon = undefined
    this.#isEnded = false
  }

  /** Bytes that are not in the database yet. */
  get bytes(): number {
    return this.#buffer.bytes
  }

  /** Something was written, which may not be in a table yet. */
  get hasWritten(): boolean {
    return this.#newestKey !== undefined
  }

  /** The newest write of the key that is not in the database yet. */
  find(key: Key): PendingWrite | undefined {
    return this.#buffer.find(key)
  }

  /** All of those, in key order; later writes do not change the list. */
  pending(): readonly PendingWrite[] {
    return this.#buffer.pending()
  }

  add(key: Key, value: Uint8Array | undefined): void {
    this.#buffer.add(key, value)
    this.#schedule()
  }

  /** Resolves when all that was added is in the database, or will never be. */
  async flush(): Promise<void> {
    const { addedCount } = this.#buffer
    while (this.#buffer.doneCount < addedCount && !this.#isEnded) {
      await (this.#writing ?? this.#startFlush())
    }
    if (this.#ports.failStop.failed) await this.#ports.failStop.never()
  }

  /** Resolves when one batch more is there, or never will be. */
  async flushBatch(): Promise<void> {
    if (!this.#isEnded) await (this.#writing ?? this.#startFlush())
  }

  /** Resolves when no write is under way; the next one may be by then. */
  async idle(): Promise<void> {
    while (this.#writing !== undefined) await this.#writing
  }

  /** All records are in tables then, and `behindIt` runs before others are written. */
  async barrier(behindIt?: () => Promise<void>): Promise<void> {
    // Not by `idle`, behind which others may write first.
    while (this.#writing !== undefined) await this.#writing
    if (this.#ports.failStop.failed) await this.#ports.failStop.never()
    await this.#write(this.#database.barrier(this.#newestKey).then(behindIt))
  }

  /** What waits is dropped; a write that is under way comes to its end. */
  end(): void {
    this.#isEnded = true
    this.#cancelSchedule()
  }

  #schedule(): void {
    if (this.#writing !== undefined || this.#soon !== undefined) return
    if (this.#buffer.queuedBytes >= FLUSH_BYTES) {
      this.#soon = setImmediate(() => void this.#startFlush())
    } else {
      this.#timer ??= setTimeout(() => void this.#startFlush(), FLUSH_DELAY_MS)
    }
  }

  #cancelSchedule(): void {
    clearTimeout(this.#timer)
    clearImmediate(this.#soon)
    this.#timer = undefined
    this.#soon = undefined
  }

  #startFlush(): Promise<void> {
    this.#cancelSchedule()
    if (this.#writing !== undefined) return this.#writing
    if (this.#ports.failStop.failed) return this.#ports.failStop.never()
    const writes = this.#buffer.take(FLUSH_BYTES)
    const batch = this.#database.batch()
    for (const { key, value } of writes) {
      if (value === undefined) {
        batch.del(this.#codec.key(key))
      } else {
        const record = this.#codec.encode(key, value)
        batch.put(record.key, record.value)
      }
    }
    this.#noteKeys(writes)
    const startMs = performance.now()
    return this.#write(batch.write(), () => {
      this.#ports.onWritten((performance.now() - startMs) / 1000)
      this.#buffer.done(writes)
    })
  }

  #noteKeys(writes: readonly PendingWrite[]): void {
    const put = writes.findLast(({ value }) => value !== undefined)
    const newest = put ?? (this.#newestKey === undefined ? writes.at(-1) : undefined)
    if (newest !== undefined) this.#newestKey = Buffer.from(this.#codec.key(newest.key))
  }

  #write(write: Promise<void>, onDone?: () => void): Promise<void> {
    const written = write.then(
      () => {
        onDone?.()
        this.#writing = undefined
        if (!this.#isEnded && !this.#buffer.isQueueEmpty) this.#schedule()
      },
      (error: unknown) => {
        this.#ports.onError(error)
        return this.#ports.failStop.never()
      },
    )
    this.#writing = written
    return written
  }
}
