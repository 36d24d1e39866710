/**
 * All uncompacted versions of one key, oldest first. A generation is the life of the key from its
 * creation to its tombstone:
 *
 *     put(1) put(2) delete(3) put(4) delete(5) put(8)
 *
 *       main     1   2   3   4   5   8
 *       version  1   2   t   1   t   1
 *                └─ gen ─┘   └gen┘   └ current generation
 *
 * Compaction cuts off a prefix, so the oldest generation may have lost its first put; its create
 * revision is therefore stored separately. Versions within a generation have no gaps, so the put
 * that created an entry is (version − 1) places before it, unless it was cut off.
 *
 * Most keys have one version. A first version with sub 0 is stored as a plain number, its main
 * revision; everything else needs a KeyHistory.
 */

import { assert } from '../base/assert.ts'
import type { Key } from '../base/key.ts'
import type { Revision } from './revision.ts'

export type KeyIndex = number | KeyHistory

/** A live version of a key. A deleted key has none. */
export interface KeyVersion {
  readonly key: Key
  readonly modRevision: Revision
  /** Main revision of the put that created the key. */
  readonly createRevision: number
  /** 1 for the put that created the key, plus 1 for each later put. */
  readonly version: number
}

/** Called for each revision that an index compaction removes. */
export type DropRevision = (main: number, sub: number, tombstone: boolean) => void

const STRIDE = 3
/** Up to this length `older` grows by copying, because `push` reserves 17 spare slots. */
const EXACT_LENGTH_MAX = 1 + 8 * STRIDE
const TOMBSTONE = 0

/** Keeps the newest version in fields, since most reads want it, and older ones in an array. */
export class KeyHistory {
  main: number
  sub: number
  /** 0 in a tombstone. */
  version: number
  /** Main revision of the generation's first put; 0 in a tombstone. */
  created: number
  /**
   * The oldest entry's create revision, then main, sub and version of each entry, ascending;
   * undefined if there are none. A plain number is the main revision of a single older entry: a put
   * with sub 0 directly before the newest version. That halves the memory of a key with two
   * versions.
   */
  older: number[] | number | undefined

  constructor(
    main: number,
    sub: number,
    version: number,
    created: number,
    older?: number[] | number,
  ) {
    this.main = main
    this.sub = sub
    this.version = version
    this.created = created
    this.older = older
  }
}

/** Returns the memory of an index in V8's heap, beside the slot that holds it. */
export function heapBytesOf(index: KeyIndex | undefined): number {
  if (index === undefined) return 0
  // A number above 31 bits is an object of its own.
  const boxBytes = newestMain(index) < 2 ** 31 ? 0 : 16
  if (typeof index === 'number') return boxBytes
  const { older } = index
  const bytes = 64 + 2 * boxBytes
  if (typeof older !== 'object') return older === undefined ? bytes : bytes + boxBytes
  // An array that grows by `push` has a quarter more slots than it uses, on average.
  return bytes + 48 + 8 * (older.length > EXACT_LENGTH_MAX ? 1.25 * older.length + 8 : older.length)
}

export function isLive(index: KeyIndex): boolean {
  return typeof index === 'number' || index.version !== TOMBSTONE
}

/** Main revision of the newest version or tombstone. */
export function newestMain(index: KeyIndex): number {
  return typeof index === 'number' ? index : index.main
}

/** Adds a put. Changes and returns `index` itself where possible. */
export function withPut(index: KeyIndex, main: number, sub: number): KeyHistory
export function withPut(index: KeyIndex | undefined, main: number, sub: number): KeyIndex
export function withPut(index: KeyIndex | undefined, main: number, sub: number): KeyIndex {
  if (index === undefined) return sub === 0 ? main : new KeyHistory(main, sub, 1, main)
  const history = asHistory(index)
  const created = history.version === TOMBSTONE ? main : history.created
  push(history, main, sub, history.version + 1, created)
  return history
}

/** Ends the current generation; the key must be live. */
export function withTombstone(index: KeyIndex, main: number, sub: number): KeyIndex {
  assert(isLive(index), 'a tombstone ends a generation', { main, sub })
  const history = asHistory(index)
  push(history, main, sub, TOMBSTONE, 0)
  return history
}

/** An index with one entry, whose predecessors were compacted. Version 0 is a tombstone. */
export function restoredIndex(
  main: number,
  sub: number,
  version: number,
  created: number,
): KeyIndex {
  if (version === 1 && sub === 0 && created === main) return main
  return new KeyHistory(main, sub, version, version === TOMBSTONE ? 0 : created)
}

function asHistory(index: KeyIndex): KeyHistory {
  return typeof index === 'number' ? new KeyHistory(index, 0, 1, index) : index
}

/** Moves the newest entry to the older ones and sets a new newest. */
function push(
  history: KeyHistory,
  main: number,
  sub: number,
  version: number,
  created: number,
): void {
  if (main < history.main || (main === history.main && sub <= history.sub)) {
    assert(false, 'revisions of a key ascend', { main, sub, newest: history.main })
  }
  const older = olderOf(history)
  const pushed = [history.main, history.sub, history.version] as const
  history.main = main
  history.sub = sub
  history.version = version
  // A literal with a spread would reserve spare slots too.
  if (older === undefined) setOlder(history, [history.created, pushed[0], pushed[1], pushed[2]])
  else if (older.length < EXACT_LENGTH_MAX) history.older = older.concat(pushed)
  else older.push(...pushed)
  history.created = created
}

/** Returns `older` as an array, however it is stored. */
export function olderOf({ older, version, created }: KeyHistory): number[] | undefined {
  return typeof older === 'number' ? [created, older, 0, version - 1] : older
}

/** Stores an array in the format of `olderOf`, as a plain number if possible. */
export function setOlder(history: KeyHistory, older: number[]): void {
  const [, main, sub, version] = older
  const isPlain =
    older.length === 1 + STRIDE &&
    sub === 0 &&
    version !== TOMBSTONE &&
    history.version === version! + 1
  history.older = isPlain ? main : older
}

export function versionAt(index: KeyIndex, key: Key, revision: number): KeyVersion | undefined {
  if (typeof index === 'number') {
    if (index > revision) return undefined
    return { key, modRevision: { main: index, sub: 0 }, createRevision: index, version: 1 }
  }
  if (index.main <= revision) {
    if (index.version === TOMBSTONE) return undefined
    const modRevision = { main: index.main, sub: index.sub }
    return { key, modRevision, createRevision: index.created, version: index.version }
  }
  const older = olderOf(index)
  const at = older === undefined ? -1 : lastAtOrBelow(older, revision)
  if (older === undefined || at < 0 || versionOf(older, at) === TOMBSTONE) return undefined
  const modRevision = { main: mainOf(older, at), sub: subOf(older, at) }
  const createRevision = createdOf(older, at)
  return { key, modRevision, createRevision, version: versionOf(older, at) }
}

/** Returns the version that was live just before the change `next`. */
export function versionBefore(index: KeyIndex, key: Key, next: Revision): KeyVersion | undefined {
  for (let at = countUpTo(index, next.main) - 1; at >= 0; at--) {
    const { main, sub, version, created } = entryAt(index, at)
    if (main === next.main && sub >= next.sub) continue
    if (version === TOMBSTONE) break
    return { key, modRevision: { main, sub }, createRevision: created, version }
  }
  return undefined
}

export function isLiveAt(index: KeyIndex, revision: number): boolean {
  if (typeof index === 'number') return index <= revision
  if (index.main <= revision) return index.version !== TOMBSTONE
  const { older } = index
  if (older === undefined) return false
  if (typeof older === 'number') return older <= revision
  const at = lastAtOrBelow(older, revision)
  return at >= 0 && versionOf(older, at) !== TOMBSTONE
}

/**
 * Removes the entries that reads at or after `revision` do not need: all before the newest one with
 * main <= revision, and that one too if it is a tombstone below `revision`. A tombstone at exactly
 * `revision` stays for watchers that start there (etcd issues 18089 and 19179). Returns undefined
 * if nothing is left.
 */
export function compactKeyIndex(
  index: KeyIndex,
  revision: number,
  drop: DropRevision,
): KeyIndex | undefined {
  if (typeof index === 'number') return index
  const older = olderOf(index)
  if (index.main <= revision) {
    if (older !== undefined) dropFirst(older, entryCount(older), drop)
    index.older = undefined
    if (index.version !== TOMBSTONE || index.main === revision) return index
    drop(index.main, index.sub, true)
    return undefined
  }
  if (older === undefined) return index
  let first = lastAtOrBelow(older, revision)
  if (first < 0) return index
  if (versionOf(older, first) === TOMBSTONE && mainOf(older, first) < revision) first++
  if (first > 0) {
    dropFirst(older, first, drop)
    if (first === entryCount(older)) index.older = undefined
    else setOlder(index, withoutFirst(older, first))
  }
  return index
}

/** One change of a key. */
export interface KeyEntry {
  readonly main: number
  readonly sub: number
  /** 0 in a tombstone. */
  readonly version: number
  /** Main revision of the generation's first put; 0 in a tombstone. */
  readonly created: number
}

/** Returns the last `max` entries, in ascending order. */
export function entriesOf(index: KeyIndex, max = Infinity): KeyEntry[] {
  const count = countUpTo(index, Infinity)
  const first = Math.max(0, count - max)
  return Array.from({ length: count - first }, (_, at) => entryAt(index, first + at))
}

/** Returns the number of entries with main <= revision. */
export function countUpTo(index: KeyIndex, revision: number): number {
  if (typeof index === 'number') return index <= revision ? 1 : 0
  const older = olderOf(index) ?? []
  return index.main <= revision ? entryCount(older) + 1 : lastAtOrBelow(older, revision) + 1
}

/** Returns the entry at a position, counted from the oldest. */
export function entryAt(index: KeyIndex, at: number): KeyEntry {
  if (typeof index === 'number') return { main: index, sub: 0, version: 1, created: index }
  const older = olderOf(index) ?? []
  if (at < entryCount(older)) {
    const main = mainOf(older, at)
    const sub = subOf(older, at)
    const version = versionOf(older, at)
    return { main, sub, version, created: createdOf(older, at) }
  }
  const { main, sub, version, created } = index
  return { main, sub, version, created }
}

function entryCount(older: readonly number[]): number {
  return older.length === 0 ? 0 : (older.length - 1) / STRIDE
}

function mainOf(older: readonly number[], at: number): number {
  return older[1 + at * STRIDE]!
}

function subOf(older: readonly number[], at: number): number {
  return older[2 + at * STRIDE]!
}

function versionOf(older: readonly number[], at: number): number {
  return older[3 + at * STRIDE]!
}

function createdOf(older: readonly number[], at: number): number {
  const version = versionOf(older, at)
  if (version === TOMBSTONE) return 0
  const creating = at - (version - 1)
  return creating < 0 ? older[0]! : mainOf(older, creating)
}

/** The newest entry with main <= revision, or -1. */
function lastAtOrBelow(older: readonly number[], revision: number): number {
  let low = 0
  let high = entryCount(older)
  while (low < high) {
    const middle = (low + high) >>> 1
    if (mainOf(older, middle) <= revision) low = middle + 1
    else high = middle
  }
  return low - 1
}

function dropFirst(older: readonly number[], count: number, drop: DropRevision): void {
  for (let at = 0; at < count; at++) {
    drop(mainOf(older, at), subOf(older, at), versionOf(older, at) === TOMBSTONE)
  }
}

function withoutFirst(older: readonly number[], count: number): number[] {
  const created = createdOf(older, count)
  const rest = older.slice(count * STRIDE)
  rest[0] = created
  return rest
}
