/**
 * A model of how LevelDB behaves in a crash, on a full disk and after a failed sync.
 *
 *     base       the contents of the tables, which are durable
 *     segments   log files, oldest first; each is a list of batches with a durable prefix
 *
 * A synced write makes all earlier writes in its segment durable, but none in an older segment,
 * because LevelDB closes the old log file without a sync. A full segment is retired and later
 * becomes a table; a barrier waits for that. Of each segment's unsynced batches, a crash keeps a
 * prefix or any whole blocks of the file, but never half a batch.
 *
 * A write that fails for lack of space spoils its segment: later writes to it are acknowledged and
 * lost. After a failed sync the handle accepts no more writes, and the batch may or may not be
 * there at the next start.
 */

import type { SeededRandom } from '../../support/seeded-random.ts'
import { applyWrites, type Write } from '../../../src/storage/memory/memory-level.ts'

interface Batch {
  readonly writes: readonly Write[]
  /** The batch's position in the log file. */
  readonly start: number
  readonly end: number
  /** No reader will find it, because it follows a failed write or was never written. */
  readonly isLost: boolean
  isInFlight: boolean
}

interface Segment {
  readonly batches: Batch[]
  bytes: number
  /** The number of leading batches that are durable. */
  durable: number
  isSpoiled: boolean
}

export type DiskFailure = 'full' | 'failed-sync'

export interface CrashChoice {
  readonly draws: SeededRandom
  /** Whether the write in flight reaches the disk, whole and with all earlier writes. */
  readonly keepInFlight: boolean
  /** Drops all unsynced writes, except those that `keepInFlight` keeps. */
  readonly loseUnsynced: boolean
}

export interface CrashEffect {
  readonly lost: number
  readonly kept: number
  readonly inFlightLost: number
  readonly inFlightKept: number
  /** An older batch was lost while a newer one survived. */
  readonly isTorn: boolean
}

const BATCH_BYTES = 19
const WRITE_BYTES = 6
/** The probability that a file's blocks reach the disk out of order. */
const ANY_ORDER = 0.1

export class LevelDisk {
  readonly #segmentBytes: number
  readonly #blockBytes: number
  /** A retired segment becomes a table after this many more writes. */
  readonly #flushWrites: number
  #writesToFlush = 0
  #base = new Map<string, Buffer>()
  #live: Map<string, Buffer> | undefined
  #segments: Segment[] = [newSegment()]
  #isDead = false
  #rotations = 0

  /** The sizes are scaled down from LevelDB's, so that short runs reach them. */
  constructor(segmentBytes: number, blockBytes: number, flushWrites: number) {
    this.#segmentBytes = segmentBytes
    this.#blockBytes = blockBytes
    this.#flushWrites = flushWrites
  }

  /** The records that a read sees. */
  get live(): Map<string, Buffer> {
    this.#live ??= new Map(this.#base)
    return this.#live
  }

  /** The durable records. Right after a recovery, these are all the records. */
  get base(): Map<string, Buffer> {
    return this.#base
  }

  get logNumber(): number {
    return this.#rotations + 1
  }

  /** Starts a write. The returned function completes it. */
  begin(writes: readonly Write[], isSync: boolean): (failure?: DiskFailure) => boolean {
    if (this.#current.bytes > this.#segmentBytes) this.rotate()
    const segment = this.#current
    const start = segment.bytes
    segment.bytes += sizeOf(writes)
    // A handle in its error state refuses a write before it writes anything.
    const isLost = segment.isSpoiled || this.#isDead
    const batch = { writes, start, end: segment.bytes, isLost, isInFlight: true }
    segment.batches.push(batch)
    return (failure) => this.#finish(segment, batch, isSync, failure)
  }

  /** Retires the current segment. It becomes a table later, in `flushOld` at the latest. */
  rotate(): void {
    this.#rotations++
    this.#segments.push(newSegment())
    this.#writesToFlush = this.#flushWrites
  }

  /** Turns all retired segments into tables. */
  flushOld(): void {
    while (this.#segments.length > 1) {
      // LevelDB builds tables from the memtable, not from the log file.
      const [oldest] = this.#segments
      if (oldest?.batches.some(({ isInFlight }) => isInFlight) === true) return
      for (const { writes } of oldest?.batches ?? []) applyWrites(this.#base, writes)
      this.#segments.shift()
    }
  }

  die(): void {
    this.#isDead = true
  }

  syncAll(): void {
    for (const segment of this.#segments) segment.durable = segment.batches.length
  }

  /** Recovers after the process has exited while the system stayed up. */
  settle(): void {
    this.#recover((segment) => segment.batches.map(({ isInFlight }) => !isInFlight))
  }

  /** Cuts the power. */
  crash({ draws, keepInFlight, loseUnsynced }: CrashChoice): CrashEffect {
    return this.#recover((segment) => {
      const unsynced = segment.batches.slice(segment.durable)
      const kept = unsynced.some(({ isInFlight }) => isInFlight && keepInFlight)
        ? unsynced.map(() => true)
        : this.#keeps(unsynced, draws, loseUnsynced)
      return [...segment.batches.slice(0, segment.durable).map(() => true), ...kept]
    })
  }

  get #current(): Segment {
    return this.#segments.at(-1)!
  }

  #finish(
    segment: Segment,
    batch: Batch,
    isSync: boolean,
    failure: DiskFailure | undefined,
  ): boolean {
    batch.isInFlight = false
    if (failure === 'full' || this.#isDead) {
      const at = segment.batches.indexOf(batch)
      if (at !== -1) segment.batches.splice(at, 1)
      segment.isSpoiled = true
      return false
    }
    if (failure === 'failed-sync' && isSync) {
      this.#isDead = true
      return false
    }
    applyWrites(this.live, batch.writes)
    if (--this.#writesToFlush === 0) this.flushOld()
    if (isSync) segment.durable = Math.max(segment.durable, segment.batches.indexOf(batch) + 1)
    return true
  }

  #keeps(unsynced: readonly Batch[], draws: SeededRandom, loseAll: boolean): boolean[] {
    if (loseAll) return unsynced.map(() => false)
    const first = unsynced.findIndex(({ isInFlight }) => isInFlight)
    const end = first === -1 ? unsynced.length : first
    if (!draws.chance(ANY_ORDER)) {
      const count = draws.below(end + 1)
      return unsynced.map((_, i) => i < count)
    }
    const blocks = new Map<number, boolean>()
    const isThere = (block: number): boolean => {
      const known = blocks.get(block) ?? draws.chance(0.5)
      blocks.set(block, known)
      return known
    }
    return unsynced.map((batch, i) => {
      if (i >= end) return false
      const last = Math.floor((batch.end - 1) / this.#blockBytes)
      for (let block = Math.floor(batch.start / this.#blockBytes); block <= last; block++) {
        if (!isThere(block)) return false
      }
      return true
    })
  }

  #recover(keepsOf: (segment: Segment) => boolean[]): CrashEffect {
    let lost = 0
    let kept = 0
    let inFlightLost = 0
    let inFlightKept = 0
    let isTorn = false
    for (const segment of this.#segments) {
      const keeps = keepsOf(segment)
      segment.batches.forEach((batch, i) => {
        const isKept = keeps[i] === true && !batch.isLost
        if (isKept) applyWrites(this.#base, batch.writes)
        if (batch.isInFlight && isKept) inFlightKept++
        else if (batch.isInFlight) inFlightLost++
        else if (!isKept) lost++
        else {
          if (lost > 0) isTorn = true
          if (i >= segment.durable) kept++
        }
      })
    }
    this.#segments = [newSegment()]
    this.#live = undefined
    this.#isDead = false
    return { lost, kept, inFlightLost, inFlightKept, isTorn }
  }
}

function newSegment(): Segment {
  return { batches: [], bytes: 0, durable: 0, isSpoiled: false }
}

function sizeOf(writes: readonly Write[]): number {
  let bytes = BATCH_BYTES
  for (const { key, value } of writes) bytes += WRITE_BYTES + key.length + (value?.length ?? 0)
  return bytes
}
