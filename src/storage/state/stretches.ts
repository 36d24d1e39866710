/**
 * Counts the live and dead records of each stretch of revisions, so that space is reclaimed where
 * much is dead. Records arrive in revision order, so a stretch is also a contiguous part of the
 * database.
 *
 *     revisions ─►  │ ███░███ │ ░░░░█░░ │ ░█░░░░░ │ ███████ │ ██        █ live   ░ dead
 *
 * The totals and the lists of dead records are exact. A stretch's live counts only guide the choice:
 * a sweep writes below newer records, and a stretch that it splits keeps counting those.
 */

import { assert } from '../../base/assert.ts'
import { EMPTY_KEY, keyFromBytes, type Key } from '../../base/key.ts'
import type { BackendRecord } from '../../base/ports.ts'
import { DeadRecords } from './dead-records.ts'

/** A stretch of records smaller than this is limited by their number. */
const SMALL_RECORD_BYTES = 512
const GROUPS_PER_STRETCH = 256

export interface Stretch {
  /** The stretch ends where the next one starts. */
  readonly start: Key
  liveBytes: number
  liveRecords: number
  deadBytes: number
  dead: DeadRecords
  /** The part of the dead records that the last reclaim had to keep; see reclaimer.ts. */
  heldBytes: number
  heldRecords: number
}

/** A stretch at one moment, as plain data. */
export type SavedStretch = Readonly<Omit<Stretch, 'dead'> & { dead: Uint8Array }>

export class Stretches {
  /** The limits of one stretch. */
  readonly maxBytes: number
  readonly maxRecords: number
  /** In key order. The first starts at the empty key. */
  #all: Stretch[]
  #liveBytes = 0
  #liveRecords = 0
  #deadBytes = 0

  constructor(maxBytes: number, saved: readonly SavedStretch[] = []) {
    this.maxBytes = maxBytes
    this.maxRecords = Math.max(4, maxBytes / SMALL_RECORD_BYTES)
    this.#all = saved.map((one) => ({ ...one, dead: new DeadRecords(one.dead) }))
    if (saved.length === 0) this.#all.push(emptyStretch(EMPTY_KEY))
    for (const { liveBytes, liveRecords, deadBytes } of saved) {
      this.#liveBytes += liveBytes
      this.#liveRecords += liveRecords
      this.#deadBytes += deadBytes
    }
  }

  get all(): readonly Stretch[] {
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
    let stretch = this.#at(at)
    const isFull = bytesOf(stretch) >= this.maxBytes || recordsOf(stretch) >= this.maxRecords
    if (isFull && key > stretch.start) {
      stretch = emptyStretch(key)
      this.#all.splice(at + 1, 0, stretch)
    }
    this.#countLive(stretch, bytes, records)
  }

  /** Counts records in key order, in groups: converting every key would slow down a start. */
  addAll(records: readonly BackendRecord[]): void {
    const groupSize = Math.ceil(this.maxRecords / GROUPS_PER_STRETCH)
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
    const stretch = this.#at(this.#positionOf(key))
    this.#countLive(stretch, -bytes, -1)
    stretch.dead.add(key, keyHash)
    stretch.deadBytes += bytes
    this.#deadBytes += bytes
  }

  /** Records that all dead records of the stretch are durably deleted, except those in `held`. */
  onReclaimed(stretch: Stretch, held: DeadRecords, heldBytes: number): void {
    this.#deadBytes += heldBytes - stretch.deadBytes
    stretch.dead = held
    stretch.deadBytes = heldBytes
    stretch.heldBytes = heldBytes
    stretch.heldRecords = held.count
  }

  /** Joins neighbours that fit into one stretch, so that their number follows the store's size. */
  joinSmall(): void {
    const joined: Stretch[] = []
    for (const stretch of this.#all) {
      const last = joined.at(-1)
      if (last !== undefined && this.#fitTogether(last, stretch)) append(last, stretch)
      else joined.push(stretch)
    }
    this.#all = joined
  }

  /** Returns the stretches from the one that contains `start` on. */
  save(start = EMPTY_KEY): SavedStretch[] {
    const stretches = this.#all.slice(this.#positionOf(start))
    return stretches.map((stretch) => ({ ...stretch, dead: stretch.dead.packed }))
  }

  #fitTogether(a: Stretch, b: Stretch): boolean {
    if (bytesOf(a) + bytesOf(b) > this.maxBytes) return false
    return recordsOf(a) + recordsOf(b) <= this.maxRecords
  }

  #countLive(stretch: Stretch, bytes: number, records: number): void {
    stretch.liveBytes += bytes
    stretch.liveRecords += records
    this.#liveBytes += bytes
    this.#liveRecords += records
  }

  #at(position: number): Stretch {
    const stretch = this.#all[position]
    assert(stretch !== undefined, 'every key has a stretch')
    return stretch
  }

  #positionOf(key: Key): number {
    let low = 0
    let high = this.#all.length - 1
    // Nearly every put goes to the last stretch.
    if (this.#at(high).start <= key) return high
    while (low < high) {
      const middle = (low + high + 1) >>> 1
      if (this.#at(middle).start <= key) low = middle
      else high = middle - 1
    }
    return low
  }
}

function emptyStretch(start: Key): Stretch {
  const dead = new DeadRecords()
  return { start, liveBytes: 0, liveRecords: 0, deadBytes: 0, dead, heldBytes: 0, heldRecords: 0 }
}

function bytesOf({ liveBytes, deadBytes }: Stretch): number {
  return liveBytes + deadBytes
}

function recordsOf({ liveRecords, dead }: Stretch): number {
  return liveRecords + dead.count
}

function append(stretch: Stretch, next: Stretch): void {
  stretch.liveBytes += next.liveBytes
  stretch.liveRecords += next.liveRecords
  stretch.deadBytes += next.deadBytes
  stretch.dead = new DeadRecords(Buffer.concat([stretch.dead.packed, next.dead.packed]))
  stretch.heldBytes += next.heldBytes
  stretch.heldRecords += next.heldRecords
}
