/**
 * Reads a bbolt database that may be damaged or untrusted. Whatever it contains, the reader stays
 * inside the file, reads no page twice, and holds only one record or part of a page in memory. It
 * checks what etcd's tools check: that each page has the right type and one parent, and that keys
 * ascend within pages, across pages and in agreement with the branches.
 *
 *     source ─► newer of two metas ─► root page: the buckets ─► branches ─► leaves ─► records
 */

import { decodeMetaPage, META_END, PAGE_BYTES_MAX, PAGE_BYTES_MIN, type Meta } from './meta.ts'
import {
  BRANCH_PAGE,
  BUCKET_BYTES,
  BUCKET_FLAG,
  compareBytes,
  ELEMENT_BYTES,
  LEAF_PAGE,
  PAGE_HEADER_BYTES,
  readPageHeader,
  readUint64Le,
  viewOf,
  type PageHeader,
} from './page.ts'

/** The file. Bytes returned by `read` must not change later. Reads never go beyond `size`. */
export interface ByteSource {
  readonly size: number
  read(start: number, length: number): Uint8Array
}

export interface BoltRecord {
  readonly key: Uint8Array
  readonly value: Uint8Array
}

/** The file is not a database, or is damaged. The message is a phrase that says where. */
export class DamagedDatabaseError extends Error {
  override readonly name = 'DamagedDatabaseError'
}

/** A leaf is read in pieces of about this many bytes, or one record if that is larger. */
const PIECE_BYTES = 256 * 1024
const PIECE_RECORDS = 1024
/**
 * Far above etcd's request limit and far below a process's memory. It also applies to keys, because
 * a Quorate backup may have a user or role name longer than bbolt's 32 KiB limit.
 */
const RECORD_BYTES_MAX = 512 * 1024 * 1024

/** A leaf page, possibly stored inline in its bucket's value. */
interface Leaf {
  readonly start: number
  readonly end: number
  readonly count: number
}

interface Bucket {
  readonly root: number
  /** The location of the bucket's only page, if it is stored inline. */
  readonly inline: { readonly start: number; readonly end: number } | undefined
}

interface Item extends BoltRecord {
  readonly isBucket: boolean
  /** The value's offset in the source. */
  readonly valueStart: number
}

export class DatabaseReader {
  readonly meta: Meta
  readonly #source: ByteSource
  /** One bit for each page visited. */
  readonly #visited: Uint8Array
  readonly #buckets: ReadonlyMap<string, Bucket>

  /** Throws a DamagedDatabaseError, as do all later reads. */
  constructor(source: ByteSource) {
    this.#source = source
    this.meta = findMeta(source)
    const { pageBytes, pageCount } = this.meta
    if (pageCount * pageBytes > source.size) {
      fail(`it ends before its ${pageCount} pages of ${pageBytes} bytes: it was cut short`)
    }
    this.#visited = new Uint8Array(Math.ceil(pageCount / 8))
    this.#buckets = this.#readBuckets()
  }

  /** Sorted bytewise. */
  get bucketNames(): readonly string[] {
    return [...this.#buckets.keys()]
  }

  /** Yields a bucket's records in batches, in key order. Each bucket can be read only once. */
  *records(name: string): Generator<readonly BoltRecord[], undefined> {
    const bucket = this.#buckets.get(name)
    if (bucket === undefined) return
    for (const items of this.#walk(bucket)) {
      if (items.some(({ isBucket }) => isBucket)) fail(`bucket ${name} has a bucket in it`)
      yield items
    }
  }

  #readBuckets(): ReadonlyMap<string, Bucket> {
    const buckets = new Map<string, Bucket>()
    for (const items of this.#walk({ root: this.meta.root, inline: undefined })) {
      for (const { key, value, isBucket, valueStart } of items) {
        const name = decodeLatin1(key)
        if (!isBucket || value.length < BUCKET_BYTES) fail(`its entry ${name} is not a bucket`)
        const root = readUint64Le(viewOf(value), 0)
        const inline = { start: valueStart + BUCKET_BYTES, end: valueStart + value.length }
        buckets.set(name, { root, inline: root === 0 ? inline : undefined })
      }
    }
    return buckets
  }

  *#walk({ root, inline }: Bucket): Generator<readonly Item[], undefined> {
    const order = new KeyOrder()
    if (inline !== undefined) {
      yield* this.#leafItems(this.#inlineLeaf(inline), order)
      return
    }
    const waiting: { readonly id: number; readonly key?: Uint8Array }[] = [{ id: root }]
    for (let next = waiting.pop(); next !== undefined; next = waiting.pop()) {
      if (next.key !== undefined) order.check(next.key, true)
      const { header, start, end } = this.#page(next.id)
      const leaf = { start, end, count: header.count }
      if (header.type === LEAF_PAGE) yield* this.#leafItems(leaf, order)
      else waiting.push(...this.#children(leaf, next.id).toReversed())
    }
  }

  /** Visits each page once: a cycle or a page with two parents is damage. */
  #page(id: number): { header: PageHeader; start: number; end: number } {
    const { pageBytes, pageCount } = this.meta
    if (id < 2 || id >= pageCount) fail(`it names page ${id}, but has ${pageCount}`)
    const start = id * pageBytes
    const header = readPageHeader(this.#source.read(start, PAGE_HEADER_BYTES))
    const { type, overflow } = header
    if (header.id !== id || (type !== LEAF_PAGE && type !== BRANCH_PAGE)) {
      fail(`page ${id} is neither a leaf nor a branch`)
    }
    const last = id + overflow
    if (last >= pageCount) fail(`page ${id} reaches beyond the end`)
    for (let page = id; page <= last; page++) this.#visit(page)
    return { header, start, end: (last + 1) * pageBytes }
  }

  #visit(page: number): void {
    const bit = 1 << (page & 7)
    if ((this.#visited[page >> 3]! & bit) !== 0) fail(`page ${page} is in two places`)
    this.#visited[page >> 3]! |= bit
  }

  #inlineLeaf({ start, end }: { start: number; end: number }): Leaf {
    if (end - start < PAGE_HEADER_BYTES) fail('an inline bucket has no page')
    const { type, count } = readPageHeader(this.#source.read(start, PAGE_HEADER_BYTES))
    if (type !== LEAF_PAGE) fail('an inline bucket is not a leaf')
    return { start, end, count }
  }

  #children({ start, end, count }: Leaf, id: number): { id: number; key: Uint8Array }[] {
    const table = this.#elements({ start, end, count }, 0, count)
    if (count === 0) fail(`branch ${id} has no children`)
    let free = start + PAGE_HEADER_BYTES + count * ELEMENT_BYTES
    return Array.from({ length: count }, (_, i) => {
      const at = i * ELEMENT_BYTES
      const keyStart = start + PAGE_HEADER_BYTES + at + table.getUint32(at, true)
      const keyBytes = table.getUint32(at + 4, true)
      if (keyStart < free || keyBytes > RECORD_BYTES_MAX || keyStart + keyBytes > end) {
        fail(`key ${i} of branch ${id} is out of bounds`)
      }
      free = keyStart + keyBytes
      return { id: readUint64Le(table, at + 8), key: this.#source.read(keyStart, keyBytes) }
    })
  }

  *#leafItems(leaf: Leaf, order: KeyOrder): Generator<readonly Item[], undefined> {
    let free = leaf.start + PAGE_HEADER_BYTES + leaf.count * ELEMENT_BYTES
    for (let i = 0; i < leaf.count; i += PIECE_RECORDS) {
      const count = Math.min(PIECE_RECORDS, leaf.count - i)
      const places = this.#places(leaf, i, count, free)
      free = places.at(-1)!.end
      for (let first = 0; first < places.length;) {
        let last = first
        const from = places[first]!.keyStart
        while (last + 1 < places.length && places[last + 1]!.end - from <= PIECE_BYTES) last++
        const piece = places.slice(first, last + 1)
        yield this.#readItems(piece, order)
        first = last + 1
      }
    }
  }

  #readItems(places: readonly Place[], order: KeyOrder): Item[] {
    const from = places[0]!.keyStart
    const bytes = this.#source.read(from, places.at(-1)!.end - from)
    return places.map(({ keyStart, valueStart, end, isBucket }) => {
      const key = bytes.subarray(keyStart - from, valueStart - from)
      order.check(key, false)
      return { key, value: bytes.subarray(valueStart - from, end - from), isBucket, valueStart }
    })
  }

  /** Locates records and checks that they do not overlap, so that no byte is read twice. */
  #places(leaf: Leaf, first: number, count: number, dataStart: number): Place[] {
    const table = this.#elements(leaf, first, count)
    const tableStart = leaf.start + PAGE_HEADER_BYTES + first * ELEMENT_BYTES
    let free = dataStart
    const places: Place[] = []
    for (let i = 0; i < count; i++) {
      const at = i * ELEMENT_BYTES
      const keyStart = tableStart + at + table.getUint32(at + 4, true)
      const keyBytes = table.getUint32(at + 8, true)
      const valueBytes = table.getUint32(at + 12, true)
      const valueStart = keyStart + keyBytes
      const end = valueStart + valueBytes
      const isWhole = keyStart >= free && keyBytes > 0 && end <= leaf.end
      if (!isWhole || Math.max(keyBytes, valueBytes) > RECORD_BYTES_MAX) {
        fail(`record ${first + i} of the leaf at byte ${leaf.start} is out of bounds`)
      }
      free = end
      places.push({
        keyStart,
        valueStart,
        end,
        isBucket: table.getUint32(at, true) === BUCKET_FLAG,
      })
    }
    return places
  }

  #elements({ start, end, count }: Leaf, first: number, wanted: number): DataView {
    const tableStart = start + PAGE_HEADER_BYTES
    if (tableStart + count * ELEMENT_BYTES > end) {
      fail(`the page at byte ${start} has no room for its ${count} elements`)
    }
    return viewOf(this.#source.read(tableStart + first * ELEMENT_BYTES, wanted * ELEMENT_BYTES))
  }
}

interface Place {
  readonly keyStart: number
  readonly valueStart: number
  readonly end: number
  readonly isBucket: boolean
}

/** Checks that keys ascend across a bucket. The first key under a branch may equal its key. */
class KeyOrder {
  #last: Uint8Array | undefined
  #mayRepeat = true

  check(key: Uint8Array, isBranch: boolean): void {
    const order = this.#last === undefined ? 1 : compareBytes(key, this.#last)
    if (order < 0 || (order === 0 && !this.#mayRepeat)) {
      fail(`key ${hexOf(key)} is out of order`)
    }
    this.#last = key
    this.#mayRepeat = isBranch
  }
}

/** Returns the newer meta page. The second one's offset depends on the page size. */
function findMeta(source: ByteSource): Meta {
  let found: Meta | undefined
  for (let at = 0; at <= PAGE_BYTES_MAX; at = at === 0 ? PAGE_BYTES_MIN : at * 2) {
    if (at + META_END > source.size) break
    const meta = decodeMetaPage(source.read(at, META_END))
    if (meta === undefined || (at !== 0 && at !== meta.pageBytes)) continue
    if (found === undefined || meta.transaction > found.transaction) found = meta
  }
  return found ?? fail('it is not a bbolt database')
}

function fail(phrase: string): never {
  throw new DamagedDatabaseError(phrase)
}

function decodeLatin1(bytes: Uint8Array): string {
  return String.fromCharCode(...bytes)
}

function hexOf(bytes: Uint8Array): string {
  const shown = Array.from(bytes.subarray(0, 32), (byte) => byte.toString(16).padStart(2, '0'))
  return shown.join('')
}
