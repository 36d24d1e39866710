/**
 * A table: one of the files in which LevelDB keeps entries in the order of their keys.
 *
 *     block of entries | … | index block: where each of them is | footer: where that is
 *
 *     entry   bytes shared with the key before, others, length of the value | those others | value
 *     key     as it was given | type, 1 byte | sequence: the higher, the newer, 7 bytes
 *
 * Format: LevelDB 1.20, doc/table_format.txt, table/block_builder.cc, db/dbformat.h. Blocks are not
 * compressed: so they are written here (level.ts).
 */

import { ByteReader } from './byte-reader.ts'
import { rangeCrc32c, viewOf } from '../native-crc32c.ts'
import { masked } from './level-log.ts'
import { KEY_TRAILER_BYTES } from './level-manifest.ts'

export const FOOTER_BYTES = 48
const BLOCK_TRAILER_BYTES = 5
const RESTART_BYTES = 4
export const TABLE_MAGIC = Buffer.from('57fb808b247547db', 'hex')
const UNCOMPRESSED = 0
const DELETION = 0
const TWO_24 = 2 ** 24

interface BlockHandle {
  readonly offset: number
  readonly size: number
}

/** A phrase about the first damage in a table's bytes: index, filter, data. */
export function tableDamage(table: Buffer): string | undefined {
  const roots = rootsOf(table)
  if (typeof roots === 'string') return roots
  const view = viewOf(table)
  for (const root of roots) {
    const damage = blockDamage(view, root)
    if (damage !== undefined) return damage
    for (const handle of handlesIn(table, root)) {
      const inner = blockDamage(view, handle)
      if (inner !== undefined) return inner
    }
  }
  return undefined
}

/** The block that tells of filters, and the index; or what is wrong with the footer. */
function rootsOf(table: Buffer): readonly [BlockHandle, BlockHandle] | string {
  const footer = table.subarray(table.length - FOOTER_BYTES)
  if (table.length < FOOTER_BYTES || !footer.subarray(40).equals(TABLE_MAGIC)) {
    return 'its footer is not that of a table'
  }
  const reader = new ByteReader(footer)
  const roots = [readHandle(reader), readHandle(reader)] as const
  return reader.failed ? 'its footer cannot be read' : roots
}

function readHandle(reader: ByteReader): BlockHandle {
  return { offset: reader.varint(), size: reader.varint() }
}

function blockDamage(table: DataView, { offset, size }: BlockHandle): string | undefined {
  const end = offset + size
  if (end + BLOCK_TRAILER_BYTES > table.byteLength) return `a block at ${offset} passes its end`
  const expected = table.getUint32(end + 1, true)
  return masked(rangeCrc32c(table, offset, end + 1)) === expected
    ? undefined
    : `the checksum of its block at ${offset} does not match`
}

/** The handles that an index block (already checked) points to. */
function handlesIn(table: Buffer, { offset, size }: BlockHandle): readonly BlockHandle[] {
  if (table[offset + size] !== UNCOMPRESSED || size < RESTART_BYTES) return []
  const reader = new ByteReader(table.subarray(offset, entriesEnd(table, offset, size)))
  const handles: BlockHandle[] = []
  while (reader.hasMore) {
    reader.varint()
    const keyBytes = reader.varint()
    const valueBytes = reader.varint()
    reader.bytes(keyBytes)
    handles.push(readHandle(new ByteReader(reader.bytes(valueBytes))))
  }
  return handles
}

/** Where its entries are, by an index that is checked once more: a damaged one would hide them. */
function blocksOf(table: Buffer, view: DataView): readonly BlockHandle[] {
  const roots = rootsOf(table)
  if (typeof roots === 'string') throw new Error(roots)
  const [, index] = roots
  const damage = blockDamage(view, index)
  if (damage !== undefined) throw new Error(damage)
  if (table[index.offset + index.size] !== UNCOMPRESSED) throw new Error('its index is compressed')
  return handlesIn(table, index)
}

/** Behind the entries stand the places at which a key is spelt out, and how many these are. */
function entriesEnd(table: Buffer, offset: number, size: number): number {
  const restarts = table.readUInt32LE(offset + size - RESTART_BYTES)
  return offset + size - RESTART_BYTES * (restarts + 1)
}

/* An entry that passes the end of its block is found there; no typed array is read out of bounds. */
/* oxlint-disable typescript/no-non-null-assertion */

/**
 * Goes through the entries of a table that was checked before LevelDB opened it, or that LevelDB has
 * written since; on none of them before the first `next`. Throws when it meets damage all the same.
 */
export class TableCursor {
  readonly table: Buffer
  readonly tableView: DataView
  readonly #blocks: readonly BlockHandle[]
  #nextBlock: number
  #at: number
  #blockEnd: number
  /** The key with its trailer, in memory that the next entry takes over. */
  #key: Buffer
  #keyView: DataView
  /** Without its trailer. */
  #keyLength: number
  #valueStart: number
  #valueEnd: number

  constructor(table: Buffer) {
    this.table = table
    this.tableView = viewOf(table)
    this.#blocks = blocksOf(table, this.tableView)
    this.#nextBlock = 0
    this.#at = 0
    this.#blockEnd = 0
    this.#key = Buffer.alloc(64)
    this.#keyView = viewOf(this.#key)
    this.#keyLength = 0
    this.#valueStart = 0
    this.#valueEnd = 0
  }

  /** Moves to the next entry; false when there is none. */
  next(): boolean {
    while (this.#at >= this.#blockEnd) if (!this.#enterBlock()) return false
    const shared = this.#varint()
    const others = this.#varint()
    const valueLength = this.#varint()
    const length = shared + others
    if (length > this.#key.length) this.#growKey(length)
    const { table } = this
    const key = this.#key
    for (let i = shared, at = this.#at; i < length; i++, at++) key[i] = table[at]!
    this.#keyLength = length - KEY_TRAILER_BYTES
    this.#valueStart = this.#at + others
    this.#valueEnd = this.#valueStart + valueLength
    this.#at = this.#valueEnd
    return true
  }

  // The current entry.

  /** Good until the next entry. */
  get key(): Buffer {
    return this.#key.subarray(0, this.#keyLength)
  }

  /** Good until the next entry, and longer than the key. */
  get keyView(): DataView {
    return this.#keyView
  }

  get keyLength(): number {
    return this.#keyLength
  }

  copyKey(to: Buffer, at: number): void {
    const key = this.#key
    for (let i = 0; i < this.#keyLength; i++) to[at + i] = key[i]!
  }

  /** Whether the key is what stands in [start, end) there. */
  hasKey(bytes: Buffer, start: number, end: number): boolean {
    if (end - start !== this.#keyLength) return false
    const key = this.#key
    // From the end, for neighbours begin alike.
    for (let i = this.#keyLength - 1; i >= 0; i--) if (key[i] !== bytes[start + i]) return false
    return true
  }

  /** Below 0 when the key comes before `other`. */
  compareKey(other: Buffer): number {
    return this.#key.compare(other, 0, other.length, 0, this.#keyLength)
  }

  get isDeletion(): boolean {
    return this.#key[this.#keyLength] === DELETION
  }

  /** The newer of two entries with one key has the higher sequence. */
  get sequence(): number {
    const low = this.#keyView.getUint32(this.#keyLength, true) >>> 8
    return this.#keyView.getUint32(this.#keyLength + 4, true) * TWO_24 + low
  }

  get valueStart(): number {
    return this.#valueStart
  }

  get valueEnd(): number {
    return this.#valueEnd
  }

  #enterBlock(): boolean {
    if (this.#at > this.#blockEnd) throw new Error('an entry passes the end of its block')
    const block = this.#blocks[this.#nextBlock++]
    if (block === undefined) return false
    const { offset, size } = block
    if (this.table[offset + size] !== UNCOMPRESSED) throw new Error('a block is compressed')
    this.#at = offset
    this.#blockEnd = entriesEnd(this.table, offset, size)
    if (this.#blockEnd <= offset) throw new Error(`the block at ${offset} has no entries`)
    return true
  }

  #varint(): number {
    const first = this.table[this.#at++]!
    return first < 128 ? first : this.#longVarint(first)
  }

  #longVarint(first: number): number {
    let value = first & 127
    for (let shift = 7; ; shift += 7) {
      const byte = this.table[this.#at++]!
      value |= (byte & 127) << shift
      if (byte < 128) return value
    }
  }

  #growKey(length: number): void {
    const grown = Buffer.alloc(2 * length)
    grown.set(this.#key)
    this.#key = grown
    this.#keyView = viewOf(grown)
  }
}
