/**
 * The key index: every key that has a version or a tombstone, with its revisions. It lives in
 * memory and is rebuilt from the backend at startup.
 *
 * Invariant: the backend holds exactly one record for each entry of each key, and no others.
 */

import { assert } from '../base/assert.ts'
import type { KeyRange } from '../base/key-range.ts'
import { rangeEnd, rangeStart } from '../base/key-range.ts'
import type { Key } from '../base/key.ts'
import { OrderedMap, type OwnedRun, type Run } from '../base/ordered-map.ts'
import {
  compactKeyIndex,
  entriesOf,
  heapBytesOf,
  isLive,
  isLiveAt,
  newestMain,
  versionAt,
  versionBefore,
  withPut,
  withTombstone,
  type DropRevision,
  type KeyEntry,
  type KeyIndex,
  type KeyVersion,
} from './key-index.ts'
import type { Revision } from './revision.ts'

const SHARED_KEY_BYTES_MIN = 32

export class TreeIndex {
  readonly #keys: OrderedMap<KeyIndex>
  #versionBytes = 0
  /** The memory of the versions that the located key had. */
  #locatedBytes = 0

  constructor() {
    this.#keys = new OrderedMap<KeyIndex>({
      live: isLive,
      stamp: newestMain,
      swept: (index, main, sub) =>
        this.#counted(heapBytesOf(index), withTombstone(index, main, sub)),
    })
  }

  /** The number of live keys. */
  get liveCount(): number {
    return this.#keys.liveCount
  }

  /** The number of keys, including deleted ones that still have history. */
  get size(): number {
    return this.#keys.size
  }

  /** The total length of those keys. */
  get keyBytes(): number {
    return this.#keys.keyBytes
  }

  /** The memory of the keys' versions. */
  get versionBytes(): number {
    return this.#versionBytes
  }

  /** The memory of the index. A sweep's tombstones count once their keys have been visited. */
  get heapBytes(): number {
    return this.#keys.heapBytesWith(this.#versionBytes)
  }

  /** See `OrderedMap.shared`. A short key is not worth the search. */
  shared(key: Key): Key | undefined {
    return key.length < SHARED_KEY_BYTES_MIN ? undefined : this.#keys.shared(key)
  }

  packIfLarge(): boolean {
    return this.#keys.packIfLarge()
  }

  get(key: Key): KeyIndex | undefined {
    return this.#keys.get(key)
  }

  /** Restore only: returns the key's entries, and remembers its position for `place`. */
  locate(key: Key): KeyIndex | undefined {
    const index = this.#keys.locate(key)
    this.#locatedBytes = heapBytesOf(index)
    return index
  }

  /** Restore only: sets the entries of the key that was just located. */
  place(index: KeyIndex, wasLive: boolean): void {
    this.#keys.place(this.#counted(this.#locatedBytes, index), wasLive)
  }

  delete(key: Key): void {
    this.#versionBytes -= heapBytesOf(this.#keys.get(key))
    this.#keys.delete(key)
  }

  /** Adds a put and returns the version it replaces. */
  put(key: Key, main: number, sub: number): KeyVersion | undefined {
    const index = this.#keys.locate(key)
    if (index === undefined) {
      this.#keys.place(this.#counted(0, withPut(undefined, main, sub)), false)
      return undefined
    }
    const wasLive = isLive(index)
    const previous = versionAt(index, key, Infinity)
    this.#keys.place(this.#counted(heapBytesOf(index), withPut(index, main, sub)), wasLive)
    return previous
  }

  /** Adds a tombstone; the key must be live. */
  tombstone(key: Key, main: number, sub: number): void {
    const index = this.#keys.locate(key)
    assert(index !== undefined, 'a tombstone is put on a known key')
    this.#keys.place(this.#counted(heapBytesOf(index), withTombstone(index, main, sub)), true)
  }

  /**
   * Adds a tombstone to every live key in the range, with subs in key order, without visiting each
   * key (see `OrderedMap.sweep`). Returns their number. No entry may be newer than `main`.
   */
  sweep(range: KeyRange, main: number, firstSub = 0): number {
    if (range.type === 'half-open' && range.end <= range.start) return 0
    return this.#keys.sweep(rangeStart(range), rangeEnd(range), main, firstSub)
  }

  /** Like `sweep`, for a sorted list of live keys. */
  sweepKeys(keys: readonly Key[], main: number): void {
    this.#keys.sweepKeys(keys, main)
  }

  versionAt(key: Key, revision: number): KeyVersion | undefined {
    const index = this.#keys.get(key)
    return index === undefined ? undefined : versionAt(index, key, revision)
  }

  count(range: KeyRange, revision: number): number {
    if (range.type === 'point') {
      const index = this.#keys.get(range.key)
      return index !== undefined && isLiveAt(index, revision) ? 1 : 0
    }
    if (range.type === 'half-open' && range.end <= range.start) return 0
    const start = range.type === 'all' ? undefined : rangeStart(range)
    return this.#keys.countLive(start, rangeEnd(range), revision, isLiveAt)
  }

  startOfLast(range: KeyRange, revision: number, count: number): Key | undefined {
    if (range.type === 'point') return undefined
    if (range.type === 'half-open' && range.end <= range.start) return undefined
    return this.#keys.nthLast(rangeStart(range), rangeEnd(range), revision, count, isLiveAt)
  }

  /** Up to `max` versions visible at `revision` with start <= key < end, in key order. */
  versionsAt(start: Key, end: Key | undefined, revision: number, max: number): KeyVersion[] {
    const found: KeyVersion[] = []
    if (max < 1 || (end !== undefined && end <= start)) return found
    const visit = (key: Key, index: KeyIndex): boolean => {
      const version = versionAt(index, key, revision)
      if (version !== undefined) found.push(version)
      return found.length < max
    }
    this.#keys.ascend(start, end, visit, revision)
    return found
  }

  /** Like `versionsAt`, for the state just before the change `next`. */
  versionsBefore(start: Key, end: Key | undefined, next: Revision, max: number): KeyVersion[] {
    const found: KeyVersion[] = []
    if (end !== undefined && end <= start) return found
    const visit = (key: Key, index: KeyIndex): boolean => {
      const version = versionBefore(index, key, next)
      if (version !== undefined) found.push(version)
      return found.length < max
    }
    this.#keys.ascend(start, end, visit, next.main - 1)
    return found
  }

  /**
   * Compacts keys >= start at `revision`, and calls `drop` for each revision removed. Stops after
   * about `max` keys and revisions, but never within a key. Returns the key to resume at, or
   * undefined after the last one.
   */
  compact(start: Key, revision: number, max: number, drop: DropRevision): Key | undefined {
    const emptied: Key[] = []
    let work = 0
    let next: Key | undefined
    const dropAndCount: DropRevision = (main, sub, tombstone) => {
      work++
      drop(main, sub, tombstone)
    }
    this.#keys.ascend(start, undefined, (key, index) => {
      if (work >= max) {
        next = key
        return false
      }
      work++
      // An index compaction does not change whether a remaining key is live, or its newest
      // revision.
      const kept = this.#counted(heapBytesOf(index), compactKeyIndex(index, revision, dropAndCount))
      if (kept === undefined) emptied.push(key)
      return true
    })
    for (const key of emptied) this.#keys.delete(key)
    return next
  }

  /** Returns the next run of keys, including deleted ones. The index may change between calls. */
  runFrom(start: Key): Run<KeyIndex> {
    return this.#keys.runFrom(start)
  }

  /** Restore only: appends keys that sort after all others. See `OrderedMap.append`. */
  append(run: OwnedRun<KeyIndex>, size: number): void {
    for (const index of run.values) this.#versionBytes += heapBytesOf(index)
    this.#keys.append(run, size)
  }

  /**
   * Visits the keys in the range that changed at `floor()` or later; see `OrderedMap.visitNewest`.
   * A few deleted keys may be visited even if `seesDeleted` is false.
   */
  visitNewest(
    range: KeyRange,
    floor: () => number,
    visit: (key: Key, index: KeyIndex) => void,
    seesDeleted = true,
  ): void {
    const start = range.type === 'all' ? undefined : rangeStart(range)
    this.#keys.visitNewest(start, rangeEnd(range), floor, visit, seesDeleted)
  }

  /** Visits the keys that changed after a revision, in key order, until `visit` returns false. */
  ascendChanged(
    start: Key,
    end: Key | undefined,
    after: number,
    visit: (key: Key, index: KeyIndex) => boolean,
  ): void {
    if (end === undefined || start < end) this.#keys.ascendChanged(start, end, after, visit)
  }

  /** Estimates the number of keys that `ascendChanged` looks at. */
  changedSize(start: Key, end: Key | undefined, after: number): number {
    return this.#keys.changedSize(start, end, after)
  }

  /** Every key with its entries, in key order. For checks and tests. */
  dump(): { key: Key; entries: KeyEntry[] }[] {
    const keys: { key: Key; entries: KeyEntry[] }[] = []
    this.#keys.ascend(undefined, undefined, (key, index) => {
      keys.push({ key, entries: entriesOf(index) })
      return true
    })
    return keys
  }

  /** Asserts the invariants of the tree. For tests. */
  verify(): void {
    this.#keys.verify()
    let bytes = 0
    this.#keys.ascend(undefined, undefined, (_key, index) => {
      bytes += heapBytesOf(index)
      return true
    })
    assert(bytes === this.#versionBytes, 'the memory of versions is exact', { bytes })
  }

  /** Counts the memory that an index has gained. Most change in place, so measure them first. */
  #counted<Index extends KeyIndex | undefined>(bytesBefore: number, index: Index): Index {
    this.#versionBytes += heapBytesOf(index) - bytesBefore
    return index
  }
}
