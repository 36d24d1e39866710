/**
 * Counts the live and dead records of each revision range, so that space is reclaimed where
 * much is dead. Records arrive in revision order, so a range is also a contiguous part of the
 * database.
 *
 *     revisions ─►  │ ███░███ │ ░░░░█░░ │ ░█░░░░░ │ ███████ │ ██        █ live   ░ dead
 *
 * The totals and the lists of dead records are exact. A range's live counts only guide the choice:
 * a sweep writes below newer records, and a range that it splits keeps counting those.
 */

import { assert } from '../../base/assert.ts'
import { EMPTY_KEY, keyFromBytes, type Key } from '../../base/key.ts'
import type { BackendRecord } from '../../base/ports.ts'
import { DeadRecords } from './dead-records.ts'

/** A range of records smaller than this is limited by their number. */
const SMALL_RECORD_BYTES = 512
const GROUPS_PER_RANGE = 256

export interface RevisionRange {
  /** The range ends where the next one starts. */
  readonly start: Key
  liveBytes: number
  liveRecords: number
  deadBytes: number
  dead: DeadRecords
  /** The part of the dead records that the last reclaim had to keep; see reclaimer.ts. */
  heldBytes: number
  heldRecords: number
}

/** A range at one moment, as plain data. */
export type SavedRevisionRange = Readonly<Omit<RevisionRange, 'dead'> & { dead: Uint8Array }>

export class RevisionRanges {
  /** The limits of one range. */
  readonly maxBytes: number
  readonly maxRecords: number
  /** In key order. The first starts at the empty key. */
  #all: RevisionRange[]
  #liveBytes = 0
  #liveRecords = 0
  #deadBytes = 0

  constructor(maxBytes: number, saved: readonly SavedRevisionRange[] = []) {
    this.maxBytes = maxBytes
    this.maxRecords = Math.max(4, maxBytes / SMALL_RECORD_BYTES)
    this.#all = saved.map((one) => ({ ...one, dead: new DeadRecords(one.dead) }))
    if (saved.length === 0) this.#all.push(emptyRange(EMPTY_KEY))
    for (const { liveBytes, liveRecords, deadBytes } of saved) {
      this.#liveBytes += liveBytes
      this.#liveRecords += liveRecords
      this.#deadBytes += deadBytes
    }
  }

  get all(): readonly RevisionRange[] {
    return this.#all
  }

  get liveBytes(): number {
    return this.#liveBytes
  }

  get liveRecords(): number {
    return this.#liveRecords
  }

  get deadBytes(): number {
    return this.#deadBytes
  }

  /** Counts new records that start at `key`, which lies above every dead record. */
  add(key: Key, bytes: number, records = 1): void {
    const at = this.#positionOf(key)
    let range = this.#at(at)
    const isFull = bytesOf(range) >= this.maxBytes || recordsOf(range) >= this.maxRecords
    if (isFull && key > range.start) {
      range = emptyRange(key)
      this.#all.splice(at + 1, 0, range)
    }
    this.#countLive(range, bytes, records)
  }

  /** Counts records in key order, in groups: converting every key would slow down a start. */
  addAll(records: readonly BackendRecord[]): void {
    const groupSize = Math.ceil(this.maxRecords / GROUPS_PER_RANGE)
    for (let at = 0; at < records.length; at += groupSize) {
      const group = records.slice(at, at + groupSize)
      const bytes = group.reduce((sum, { key, value }) => sum + key.length + value.length, 0)
      const [first] = group
      if (first !== undefined) this.add(keyFromBytes(first.key), bytes, group.length)
    }
  }

  /** Counts a record as deleted from the database. */
  remove(key: Key, bytes: number): void {
    this.#countLive(this.#at(this.#positionOf(key)), -bytes, -1)
  }

  /** Counts a record as dead. */
  discard(key: Key, bytes: number, keyHash: number): void {
    const range = this.#at(this.#positionOf(key))
    this.#countLive(range, -bytes, -1)
    range.dead.add(key, keyHash)
    range.deadBytes += bytes
    this.#deadBytes += bytes
  }

  /** Records that all dead records of the range are durably deleted, except those in `held`. */
  onReclaimed(range: RevisionRange, held: DeadRecords, heldBytes: number): void {
    this.#deadBytes += heldBytes - range.deadBytes
    range.dead = held
    range.deadBytes = heldBytes
    range.heldBytes = heldBytes
    range.heldRecords = held.count
  }

  /** Joins neighbors that fit into one range, so that their number follows the store's size. */
  joinSmall(): void {
    const joined: RevisionRange[] = []
    for (const range of this.#all) {
      const last = joined.at(-1)
      if (last !== undefined && this.#fitTogether(last, range)) append(last, range)
      else joined.push(range)
    }
    this.#all = joined
  }

  /** Returns the ranges from the one that contains `start` on. */
  save(start = EMPTY_KEY): SavedRevisionRange[] {
    const ranges = this.#all.slice(this.#positionOf(start))
    return ranges.map((range) => ({ ...range, dead: range.dead.packed }))
  }

  #fitTogether(a: RevisionRange, b: RevisionRange): boolean {
    if (bytesOf(a) + bytesOf(b) > this.maxBytes) return false
    return recordsOf(a) + recordsOf(b) <= this.maxRecords
  }

  #countLive(range: RevisionRange, bytes: number, records: number): void {
    range.liveBytes += bytes
    range.liveRecords += records
    this.#liveBytes += bytes
    this.#liveRecords += records
  }

  #at(position: number): RevisionRange {
    const range = this.#all[position]
    assert(range !== undefined, 'every key has a range')
    return range
  }

  #positionOf(key: Key): number {
    let low = 0
    let high = this.#all.length - 1
    // Nearly every put goes to the last range.
    if (this.#at(high).start <= key) return high
    while (low < high) {
      const middle = (low + high + 1) >>> 1
      if (this.#at(middle).start <= key) low = middle
      else high = middle - 1
    }
    return low
  }
}

function emptyRange(start: Key): RevisionRange {
  const dead = new DeadRecords()
  return { start, liveBytes: 0, liveRecords: 0, deadBytes: 0, dead, heldBytes: 0, heldRecords: 0 }
}

function bytesOf({ liveBytes, deadBytes }: RevisionRange): number {
  return liveBytes + deadBytes
}

function recordsOf({ liveRecords, dead }: RevisionRange): number {
  return liveRecords + dead.count
}

function append(range: RevisionRange, next: RevisionRange): void {
  range.liveBytes += next.liveBytes
  range.liveRecords += next.liveRecords
  range.deadBytes += next.deadBytes
  range.dead = new DeadRecords(Buffer.concat([range.dead.packed, next.dead.packed]))
  range.heldBytes += next.heldBytes
  range.heldRecords += next.heldRecords
}
