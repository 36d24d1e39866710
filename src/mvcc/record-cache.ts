/**
 * A cache of recently read records by revision, so that hot records are not fetched, verified and
 * copied on every read. A revision's record never changes, so entries never go stale.
 *
 * Records added in sequence share a block and are evicted together. When all blocks are full, a
 * clock scan evicts one that has not been read since it was filled or last scanned:
 *
 *     read  ·  read  ·   ·   read  ·
 *      └── the scan starts here: skipped, and marked as unread
 *            └── evicted
 *
 * The scan starts at a random block. If the oldest were evicted, a client that repeatedly lists
 * more than fits would never get a hit. This way it mostly does, and other clients' records stay.
 *
 * A hash table maps revisions to locations. Each row has a few slots, and a new entry may overwrite
 * an old one; entries for evicted blocks are detected on lookup. When a row is full, new entries go
 * to a larger table, because rehashing would block the event loop. Tables and blocks hold only
 * numbers and bytes: one object per record would cause GC pauses of tenths of a second.
 */

import { LONG_RECORD_BYTES, type EncodedKeyValue } from './kv.ts'

const BOX_BYTES = 256 * 1024
/** The minimum number of blocks, however small the cache is. */
const BOXES_MIN = 16
/** The approximate cost of a record's bookkeeping in its block and in the table. */
const OVERHEAD_BYTES = 32
/** Longer records are not cached: the time saved is not worth the memory. */
const RECORD_BYTES_MAX = 128 * 1024
/** The largest table is sized for a cache full of records that cost this much each. */
const SHORT_BYTES = 128
/** A location is a block number followed by the record's index in that block. */
const INDEX_BITS = Math.log2(BOX_BYTES / OVERHEAD_BYTES)
const INDEX_MASK = 2 ** INDEX_BITS - 1
/** Slots per row. Each holds the lower 32 bits of a record's id, then its location. */
const ROW_PLACES = 4
const ROW_WORDS = 2 * ROW_PLACES
/** The first table has 2^9 rows (16 KiB), and each later one has eight times as many. */
const FIRST_ROW_BITS = 9
const MORE_ROW_BITS = 3
/** 2^32 divided by the golden ratio, for Fibonacci hashing. */
const SPREAD = 0x9e3779b1
/** A record's id packs main and sub into one number. Records with a larger sub are not cached. */
const SUBS = 2048
const MAIN_MAX = Math.floor(Number.MAX_SAFE_INTEGER / SUBS) - 1

const NOTHING = Buffer.alloc(0)

/** Packs short records into a slab. Long ones have their own buffers and are never copied. */
class Box {
  readonly names: number[] = []
  /** Where each record ends in the slab. A long record takes no space there. */
  readonly #ends: number[] = []
  readonly #long = new Map<number, EncodedKeyValue>()
  #slab = NOTHING
  bytes = 0
  isRead = false

  record(index: number): EncodedKeyValue {
    const start = this.#ends[index - 1] ?? 0
    const end = this.#ends[index]!
    return start === end ? (this.#long.get(index) ?? NOTHING) : this.#slab.subarray(start, end)
  }

  /** The record must fit. `room` is the number of bytes left in the block. */
  add(name: number, record: EncodedKeyValue, room: number): void {
    const index = this.names.push(name) - 1
    const start = this.#ends[index - 1] ?? 0
    this.bytes += costOf(record)
    if (record.length >= LONG_RECORD_BYTES) {
      this.#long.set(index, record)
      this.#ends.push(start)
      return
    }
    if (this.#slab === NOTHING) this.#slab = Buffer.allocUnsafeSlow(room)
    this.#slab.set(record, start)
    this.#ends.push(start + record.length)
  }
}

/** Maps record ids to locations. */
class Table {
  readonly rowBits: number
  readonly words: Uint32Array

  constructor(rowBits: number) {
    this.rowBits = rowBits
    this.words = new Uint32Array(2 ** rowBits * ROW_WORDS)
  }

  rowOf(name: number): number {
    return (Math.imul(name, SPREAD) >>> (32 - this.rowBits)) * ROW_WORDS
  }
}

export class RecordCache {
  readonly #boxBytes: number
  readonly #boxesMax: number
  readonly #rowBitsMax: number
  /** Largest first. New records go into the first table. */
  #tables: Table[]
  #boxes: Box[]
  /** The block that is being filled. */
  #current: number
  #random: number

  /** Uses at most about `maxBytes` of memory. */
  constructor(maxBytes: number) {
    this.#boxBytes = Math.min(BOX_BYTES, Math.floor(maxBytes / BOXES_MIN))
    this.#boxesMax = Math.max(BOXES_MIN, Math.floor(maxBytes / BOX_BYTES))
    this.#rowBitsMax = Math.max(1, Math.ceil(Math.log2(maxBytes / SHORT_BYTES / ROW_PLACES)))
    this.#tables = [new Table(Math.min(FIRST_ROW_BITS, this.#rowBitsMax))]
    this.#boxes = [new Box()]
    this.#current = 0
    this.#random = 1
  }

  get(main: number, sub: number): EncodedKeyValue | undefined {
    const name = nameOf(main, sub)
    if (name === undefined) return undefined
    for (const table of this.#tables) {
      const record = this.#recordIn(table, name)
      if (record !== undefined) return record
    }
    return undefined
  }

  /** Adds a record that is not cached yet. Its bytes must not change afterwards. */
  add(main: number, sub: number, record: EncodedKeyValue): void {
    const name = nameOf(main, sub)
    const cost = costOf(record)
    if (name === undefined || record.length > RECORD_BYTES_MAX || cost > this.#boxBytes) return
    if (this.#boxes[this.#current]!.bytes + cost > this.#boxBytes) this.#nextBox()
    const box = this.#boxes[this.#current]!
    this.#note(name, (this.#current << INDEX_BITS) | box.names.length)
    box.add(name, record, this.#boxBytes - box.bytes)
  }

  clear(): void {
    this.#boxes = [new Box()]
    this.#current = 0
  }

  #recordIn(table: Table, name: number): EncodedKeyValue | undefined {
    const { words } = table
    const row = table.rowOf(name)
    const low = name >>> 0
    for (let at = row; at < row + ROW_WORDS; at += 2) {
      if (words[at] !== low) continue
      const place = words[at + 1]!
      const box = this.#boxes[place >>> INDEX_BITS]
      const index = place & INDEX_MASK
      if (box?.names[index] !== name) continue
      box.isRead = true
      return box.record(index)
    }
    return undefined
  }

  #nextBox(): void {
    const boxes = this.#boxes
    this.#current = boxes.length < this.#boxesMax ? boxes.length : this.#unreadBox()
    boxes[this.#current] = new Box()
  }

  #unreadBox(): number {
    const boxes = this.#boxes
    let at = this.#draw(boxes.length)
    while (boxes[at]!.isRead) {
      boxes[at]!.isRead = false
      at = (at + 1) % boxes.length
    }
    return at
  }

  /** Uses a free slot. If there is none, adds a larger table or overwrites a slot at random. */
  #note(name: number, place: number): void {
    let table = this.#tables[0]!
    let at = this.#freePlace(table, name)
    if (at === undefined && table.rowBits < this.#rowBitsMax) {
      table = new Table(Math.min(table.rowBits + MORE_ROW_BITS, this.#rowBitsMax))
      this.#tables.unshift(table)
      at = table.rowOf(name)
    }
    at ??= table.rowOf(name) + 2 * this.#draw(ROW_PLACES)
    table.words[at] = name
    table.words[at + 1] = place
  }

  /** Returns undefined if the row is full. */
  #freePlace(table: Table, name: number): number | undefined {
    const row = table.rowOf(name)
    for (let at = row; at < row + ROW_WORDS; at += 2) {
      if (!this.#isTaken(table.words, at)) return at
    }
    return undefined
  }

  /** Whether the record in this slot is still in its block. */
  #isTaken(words: Uint32Array, at: number): boolean {
    const place = words[at + 1]!
    const name = this.#boxes[place >>> INDEX_BITS]?.names[place & INDEX_MASK]
    return name !== undefined && name >>> 0 === words[at]
  }

  /** Returns a pseudo-random number below `end`. A fixed seed is good enough. */
  #draw(end: number): number {
    this.#random = (Math.imul(this.#random, 1_664_525) + 1_013_904_223) >>> 0
    return Math.floor((this.#random / 2 ** 32) * end)
  }
}

function costOf(record: EncodedKeyValue): number {
  return record.length + OVERHEAD_BYTES
}

/**
 * Returns a unique id for the revision, or undefined for the few that do not fit in one number.
 * Most have sub 0 and get a small integer, which compares fastest.
 */
function nameOf(main: number, sub: number): number | undefined {
  if (sub >= SUBS || main > MAIN_MAX) return undefined
  return sub === 0 ? main : -(main * SUBS + sub)
}
