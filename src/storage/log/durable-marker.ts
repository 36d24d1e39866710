/**
 * A small file next to the log that records how far the log was durable. LevelDB assumes that a
 * truncated or damaged tail comes from a crash, and silently drops it. Only a separate record can
 * show that the dropped writes had been acknowledged.
 *
 *   0 magic 'QDM1'   4 CRC-32 of the rest   8 sequence (u64)   16 last index (u64)
 *   24 checksum of that block
 *
 * It is written after the blocks are synced, at most every 10 ms, without a sync, and nothing waits
 * for it. Invariant: it may lag the log (after a kill or power loss) but is never ahead of it.
 */

import { crc32 } from 'node:zlib'

import type { Files, OverwritableFile } from '../files.ts'
import { readUint64, writeUint64 } from '../uint64.ts'

export const MARKER_NAME = 'durable-mark'

const MAGIC = 0x5144_4d31
const BYTES = 28
const CHECKED_FROM = 8

/** Writing the mark after every block added a tenth to a single client's put latency. */
const INTERVAL_MS = 10

export interface DurableMark {
  readonly sequence: number
  readonly lastIndex: number
  readonly checksum: number
}

export type RecoveredMark =
  | { readonly kind: 'found'; readonly mark: DurableMark }
  | { readonly kind: 'missing' }
  | { readonly kind: 'garbled' }

export async function readMarker(files: Files, path: string): Promise<RecoveredMark> {
  const bytes = await files.read(path)
  if (bytes === undefined) return { kind: 'missing' }
  if (bytes.length !== BYTES || bytes.readUInt32BE(0) !== MAGIC) return { kind: 'garbled' }
  if (crc32(bytes.subarray(CHECKED_FROM)) !== bytes.readUInt32BE(4)) return { kind: 'garbled' }
  const sequence = readUint64(bytes, 8)
  const lastIndex = readUint64(bytes, 16)
  return { kind: 'found', mark: { sequence, lastIndex, checksum: bytes.readUInt32BE(24) } }
}

export class DurableMarker {
  readonly #file: OverwritableFile
  readonly #onError: (error: Error) => void
  readonly #bytes: Buffer
  #next: DurableMark | undefined
  #timer: NodeJS.Timeout | undefined
  #writing: Promise<void> | undefined

  private constructor(file: OverwritableFile, onError: (error: Error) => void) {
    this.#file = file
    this.#onError = onError
    this.#bytes = Buffer.alloc(BYTES)
    this.#next = undefined
    this.#timer = undefined
    this.#writing = undefined
  }

  static async open(
    files: Files,
    path: string,
    onError: (error: Error) => void,
  ): Promise<DurableMarker> {
    return new DurableMarker(await files.openOverwritable(path), onError)
  }

  /**
   * Records that everything up to `mark` is durable. Returns at once; only the newest mark is
   * written.
   */
  record(mark: DurableMark): void {
    this.#next = mark
    this.#schedule()
  }

  /** Writes the last recorded mark, then closes the file. */
  async close(): Promise<void> {
    // The end of one write may start the next.
    while (this.#writing !== undefined) await this.#writing
    clearTimeout(this.#timer)
    await this.#write()
    await this.#file.close()
  }

  #schedule(): void {
    if (this.#writing !== undefined || this.#timer !== undefined) return
    // A timer would wake a lightly loaded member once more for each write.
    const waitMs = INTERVAL_MS - (this.#file.sinceWriteMs?.() ?? 0)
    if (waitMs > 0) this.#timer = setTimeout(() => void this.#write(), Math.ceil(waitMs))
    else void this.#write()
  }

  #write(): Promise<void> {
    const mark = this.#next
    this.#next = undefined
    this.#timer = undefined
    if (mark === undefined) return Promise.resolve()
    this.#encode(mark)
    this.#writing = new Promise((resolve) => {
      this.#file.rewrite(this.#bytes, (error) => {
        if (error !== null) this.#onError(error)
        this.#writing = undefined
        if (this.#next !== undefined) this.#schedule()
        resolve()
      })
    })
    return this.#writing
  }

  #encode(mark: DurableMark): void {
    this.#bytes.writeUInt32BE(MAGIC, 0)
    writeUint64(this.#bytes, mark.sequence, 8)
    writeUint64(this.#bytes, mark.lastIndex, 16)
    this.#bytes.writeUInt32BE(mark.checksum, 24)
    this.#bytes.writeUInt32BE(crc32(this.#bytes.subarray(CHECKED_FROM)), 4)
  }
}
