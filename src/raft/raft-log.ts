/**
 * The log. Memory is a cache of it: old entries are evicted, and only their terms stay.
 *
 *      compacted      | on disk only      | in memory
 *   ... snapshotIndex | first ... evicted | ... applied ... applying ... committed ... last
 *                                                           ... durable (on disk) ... last
 *
 * On a member whose state is slow, `evicted` moves beyond `applying`. The entries between them are
 * read back from the disk to be applied. Unapplied membership changes always stay in memory.
 *
 * Invariant: snapshotIndex <= applied <= applying <= committed <= lastIndex.
 * Invariant: snapshotIndex <= evicted, and every evicted entry is committed and durable.
 * Invariant: applying <= durable <= lastIndex. The log up to `durable` matches the disk. Later
 * entries are unstable, and at most one write of them is in flight.
 * Invariant: indexes are contiguous and terms never decrease.
 *
 * Entries with the same index and term are equal in all logs, except the founding entries. Each
 * founder writes those from its own settings, which may give the other members different names:
 *
 *   index     1    2    3    4
 *   leader    a 1  b 1  c 1  2        The first leader's entries win. They arrive together with
 *   here      a 1  x 1  c 1           entry 4 of term 2, and replace all three here.
 *
 * So uncommitted founding entries match only if the entry after them does.
 */

import { assert } from '../base/assert.ts'
import { bisect } from '../base/bisect.ts'
import { CachedEntry } from './cached-entry.ts'
import { EntrySlab } from './entry-slab.ts'
import type { Entry, EntryType, InitialState } from './types.ts'

/** The bytes that each entry counts toward size limits, in addition to its data. */
const ENTRY_OVERHEAD_BYTES = 24

export function entryBytes(entry: Entry): number {
  return entry.data.length + ENTRY_OVERHEAD_BYTES
}

/** Returns the entries at [start, end) that fit in maxBytes, but at least one if there is any. */
export function sliceWithin(
  entries: readonly Entry[],
  start: number,
  end: number,
  maxBytes: number,
): Entry[] {
  let bytes = 0
  let stop = start
  while (stop < end) {
    bytes += entryBytes(entries[stop] as Entry)
    if (bytes > maxBytes && stop > start) break
    stop++
  }
  return entries.slice(start, stop)
}

interface TermStart {
  readonly index: number
  readonly term: number
}

interface LogWrite {
  /**
   * The last index of the write that still matches the log. A conflict during the write lowers it,
   * so that the write does not count for the replacements, even if a later leader restores the same
   * entries.
   */
  validTo: number
  readonly lastIndex: number
  readonly lastTerm: number
}

/** A limit on bytes alone would allow a batch of 30,000 lease revocations. */
const APPLY_ENTRIES_MAX = 1000

export class RaftLog {
  #entries: Entry[] = []
  /** The membership changes that are unapplied or among the entries, ascending. */
  #confChanges: Entry[] = []
  /** The evicted entries that are to be applied next. */
  #readBack: readonly Entry[] = []
  #snapshotIndex: number
  #evicted: number
  /** The terms from snapshotIndex to `evicted`, ascending. Never empty. */
  #terms: TermStart[]
  #committed: number
  #applying: number
  #applied: number
  #durable: number
  #unappliedBytes = 0
  /** The size of the entries in memory up to `applying`. */
  #cachedBytes = 0
  readonly #slab = new EntrySlab()
  /** The cached entries up to this index have been packed. */
  #packed = 0
  #write: LogWrite | undefined
  /** The index of the last founding entry, or 0. */
  readonly #lastFoundingIndex: number

  constructor(initial: Omit<InitialState, 'confState'>) {
    this.#lastFoundingIndex = initial.lastFoundingIndex ?? 0
    this.#snapshotIndex = initial.snapshotIndex
    this.#evicted = initial.snapshotIndex
    this.#terms = [{ index: initial.snapshotIndex, term: initial.snapshotTerm }]
    for (const entry of initial.entries) {
      if (entry.index > (initial.evicted ?? 0)) this.#push(entry)
      else this.#addEvicted(entry)
    }
    this.#durable = this.lastIndex
    this.#applied = initial.applied
    this.#applying = initial.applied
    // The commit index is written only with the next append, so the state machine may be ahead of
    // it.
    this.#committed = Math.max(initial.hardState.commit, initial.applied)
    this.#checkPositions()
    this.#countApplying(this.slice(this.#evicted + 1, this.#applying, Infinity))
  }

  #addEvicted(entry: Entry): void {
    this.#noteTerm(entry)
    this.#evicted = entry.index
    if (entry.type === 'EntryConfChange') this.#confChanges.push(entry)
  }

  /** The index before the first entry that is still here. */
  get snapshotIndex(): number {
    return this.#snapshotIndex
  }

  get firstIndex(): number {
    return this.#snapshotIndex + 1
  }

  /** The last index that is not in memory. */
  get evicted(): number {
    return this.#evicted
  }

  get lastIndex(): number {
    return this.#evicted + this.#entries.length
  }

  get lastTerm(): number {
    return this.#entries.at(-1)?.term ?? (this.#terms.at(-1) as TermStart).term
  }

  get committed(): number {
    return this.#committed
  }

  get applying(): number {
    return this.#applying
  }

  get applied(): number {
    return this.#applied
  }

  get durable(): number {
    return this.#durable
  }

  /** The payload of the entries in memory after `applying`. */
  get unappliedBytes(): number {
    return this.#unappliedBytes
  }

  get writing(): boolean {
    return this.#write !== undefined
  }

  /** The term of the entry at `index`, or undefined when it is compacted or not there yet. */
  term(index: number): number | undefined {
    if (index > this.#evicted) return this.entry(index)?.term
    return index < this.#snapshotIndex ? undefined : this.#terms[this.#termPosition(index)]?.term
  }

  #termPosition(index: number): number {
    const terms = this.#terms
    return bisect(0, terms.length, (at) => (terms[at] as TermStart).index > index) - 1
  }

  /** Returns undefined unless the entry is in memory. */
  entry(index: number): Entry | undefined {
    return this.#entries[index - this.#evicted - 1]
  }

  /**
   * Whether a log that has an entry of `term` at `index` agrees with this one up to there (Raft
   * §5.3).
   */
  matches(index: number, term: number): boolean {
    return this.term(index) === term && !this.#isUnsettled(index)
  }

  /** Whether this is an uncommitted founding entry, which may differ from the cluster's. */
  #isUnsettled(index: number): boolean {
    return index > this.#committed && index <= this.#lastFoundingIndex
  }

  /** Whether a log that ends in this entry is at least as up-to-date as this one (Raft §5.4.1). */
  isUpToDate(index: number, term: number): boolean {
    const lastTerm = this.lastTerm
    return term > lastTerm || (term === lastTerm && index >= this.lastIndex)
  }

  /** Appends an entry on the leader and returns its index. */
  append(term: number, type: EntryType, data: Uint8Array): number {
    const index = this.lastIndex + 1
    this.#push(new CachedEntry(index, term, type, data))
    return index
  }

  /**
   * Appends entries on a follower (Raft §5.3). Matching entries stay; the first conflicting one and
   * all after it are replaced. Returns the last index that now matches the leader's log, or
   * undefined if the entry before `entries` does not match.
   */
  maybeAppend(prevIndex: number, prevTerm: number, entries: readonly Entry[]): number | undefined {
    if (!this.matches(prevIndex, prevTerm)) return undefined
    let known = 0
    for (const entry of entries) {
      if (this.term(entry.index) !== entry.term) break
      known++
    }
    if (known > 0 && this.#isUnsettled(prevIndex + known)) known = 0
    const conflict = entries[known]
    if (conflict !== undefined) {
      if (conflict.index <= this.lastIndex) this.#truncate(conflict.index)
      for (let i = known; i < entries.length; i++) this.#push(entries[i] as Entry)
    }
    return prevIndex + entries.length
  }

  /**
   * Returns the last index <= `index` whose term is <= `term`: the last place where a log with
   * `term` at `index` can agree with this one. The result is below snapshotIndex if that place is
   * compacted.
   *
   *   index  1 2 3 4 5 6
   *   term   1 1 2 2 4 4     findConflictByTerm(6, 3) is 4
   */
  findConflictByTerm(index: number, term: number): number {
    if (index < this.#snapshotIndex) return index
    const end = Math.min(index, this.lastIndex) + 1
    const low = bisect(this.#snapshotIndex, end, (at) => (this.term(at) as number) > term) - 1
    return this.#isUnsettled(low) ? 0 : Math.max(low, 0)
  }

  /** Returns the entries of [from, to] that fit in maxBytes, but at least one if there is any. */
  slice(from: number, to: number, maxBytes: number): Entry[] {
    assert(from > this.#evicted, 'entries are not in memory')
    return sliceWithin(this.#entries, from - this.#evicted - 1, to - this.#evicted, maxBytes)
  }

  /** Payload of the entries [from, to]. */
  payloadBytes(from: number, to: number): number {
    let bytes = 0
    const end = to - this.#evicted
    for (let at = from - this.#evicted - 1; at < end; at++) {
      bytes += (this.#entries[at] as Entry).data.length
    }
    return bytes
  }

  hasConfChange(from: number, to: number): boolean {
    return this.confChangeFrom(from) <= to
  }

  /** Returns the index of the first membership change at or after `index`, or Infinity. */
  confChangeFrom(index: number): number {
    return this.#confChanges.find((one) => one.index >= index)?.index ?? Infinity
  }

  get unappliedConfChanges(): Entry[] {
    return this.#confChanges.filter(({ index }) => index > this.applied)
  }

  commitTo(index: number): void {
    if (index <= this.#committed) return
    this.#committed = index
    this.#checkPositions()
  }

  hasUnstable(): boolean {
    return this.#durable < this.lastIndex
  }

  get unstableCount(): number {
    return this.lastIndex - this.#durable
  }

  /** Hands out everything that is not on disk yet. One write at a time. */
  beginWrite(): Entry[] {
    assert(this.#write === undefined, 'an append is already in flight')
    const lastIndex = this.lastIndex
    this.#write = { validTo: lastIndex, lastIndex, lastTerm: this.lastTerm }
    return this.#entries.slice(this.#durable - this.#evicted)
  }

  /** Marks the written entries as durable, except those that were replaced during the write. */
  finishWrite(): void {
    const write = this.#write
    assert(write !== undefined, 'no append is in flight')
    this.#write = undefined
    if (write.validTo === write.lastIndex) {
      assert(this.term(write.lastIndex) === write.lastTerm, 'a written entry changed its term')
    }
    this.#durable = Math.max(this.#durable, write.validTo)
    this.#checkPositions()
  }

  /** Whether there is something to apply, up to `limit`. */
  hasCommitted(limit = Infinity): boolean {
    return this.#applying < Math.min(this.#committed, this.#durable, limit)
  }

  /** Whether the next entry to apply must first be read from the disk. */
  get needsReadBack(): boolean {
    return this.#applying < this.#evicted && this.#readBack.length === 0
  }

  /** Ignores entries that a snapshot has overtaken during their read. */
  onReadBack(entries: readonly Entry[]): void {
    if (entries[0]?.index !== this.#applying + 1) return
    for (const { index, term } of entries) {
      assert(index <= this.#evicted && term === this.term(index), 'a wrong entry was read back')
    }
    this.#readBack = entries
  }

  /** Hands out the next entries to apply: committed, and durable here. */
  beginApply(maxBytes: number, limit = Infinity): Entry[] {
    const to = Math.min(this.#committed, this.#durable, limit)
    if (this.#applying >= to) return []
    const last = Math.min(to, this.#applying + APPLY_ENTRIES_MAX)
    const isEvicted = this.#applying < this.#evicted
    const entries = isEvicted
      ? this.#takeReadBack(last - this.#applying, maxBytes)
      : this.slice(this.#applying + 1, last, maxBytes)
    this.#applying += entries.length
    if (!isEvicted) this.#countApplying(entries)
    return entries
  }

  #takeReadBack(count: number, maxBytes: number): Entry[] {
    const entries = sliceWithin(this.#readBack, 0, Math.min(count, this.#readBack.length), maxBytes)
    this.#readBack = this.#readBack.slice(entries.length)
    return entries
  }

  #countApplying(entries: readonly Entry[]): void {
    for (const entry of entries) {
      this.#unappliedBytes -= entry.data.length
      this.#cachedBytes += entryBytes(entry)
    }
  }

  appliedTo(index: number): void {
    assert(index >= this.#applied && index <= this.#applying, 'applied index out of order')
    this.#applied = index
  }

  /**
   * Once the applied entries exceed `maxBytes`, evicts down to half of that, to do it rarely. Packs
   * the rest.
   */
  shrinkCache(maxBytes: number): void {
    if (this.#cachedBytes > maxBytes) this.#evict(this.#applied, maxBytes / 2)
    const end = this.#applied - this.#evicted
    for (let at = Math.max(0, this.#packed - this.#evicted); at < end; at++) {
      this.#entries[at] = this.#slab.pack(this.#entries[at] as Entry)
    }
    this.#packed = this.#applied
  }

  /** Evicts all that it may, once the payload of the unapplied entries exceeds `maxBytes`. */
  shrinkUnapplied(maxBytes: number): void {
    const index = Math.min(this.#committed, this.#durable)
    if (this.#unappliedBytes <= maxBytes || index <= Math.max(this.#applying, this.#evicted)) return
    this.#evict(index, -Infinity)
  }

  /** Evicts the entries up to `index`, but stops when only `keptBytes` are cached. */
  #evict(index: number, keptBytes: number): void {
    let count = 0
    for (const entry of this.#entries) {
      if (entry.index > index || this.#cachedBytes <= keptBytes) break
      this.#noteTerm(entry)
      if (entry.index <= this.#applying) this.#cachedBytes -= entryBytes(entry)
      else this.#unappliedBytes -= entry.data.length
      count++
    }
    this.#entries = this.#entries.slice(count)
    this.#evicted += count
    const gone = Math.min(this.#evicted, this.#applied)
    this.#confChanges = this.#confChanges.filter((one) => one.index > gone)
  }

  #noteTerm({ index, term }: Entry): void {
    if (term !== this.#terms.at(-1)?.term) this.#terms.push({ index, term })
  }

  /** Drops entries <= `index`, which must be applied. Does nothing if they are already gone. */
  compact(index: number): void {
    if (index <= this.#snapshotIndex) return
    assert(index <= this.#applied, 'only applied entries may be compacted')
    this.#evict(index, 0)
    this.#terms = this.#terms.slice(this.#termPosition(index))
    this.#snapshotIndex = index
    this.#checkPositions()
  }

  /**
   * Restarts the log after an installed snapshot: everything up to `index` is durable and applied.
   * No write or apply may be in progress.
   */
  restore(index: number, term: number): void {
    assert(this.#write === undefined, 'a snapshot replaces the log while it is being written')
    assert(this.#applied === this.#applying, 'a snapshot replaces the log while it is applied')
    assert(index > this.#committed, 'a snapshot is behind the log')
    this.#entries = []
    this.#confChanges = []
    this.#readBack = []
    this.#unappliedBytes = 0
    this.#cachedBytes = 0
    this.#snapshotIndex = index
    this.#evicted = index
    this.#terms = [{ index, term }]
    this.#committed = index
    this.#applying = index
    this.#applied = index
    this.#durable = index
    this.#checkPositions()
  }

  #truncate(from: number): void {
    assert(from > this.#committed, 'a conflict must not replace a committed entry')
    this.#unappliedBytes -= this.payloadBytes(from, this.lastIndex)
    this.#entries.length = from - this.#evicted - 1
    while ((this.#confChanges.at(-1)?.index ?? 0) >= from) this.#confChanges.pop()
    this.#durable = Math.min(this.#durable, from - 1)
    if (this.#write !== undefined) this.#write.validTo = Math.min(this.#write.validTo, from - 1)
  }

  #push(entry: Entry): void {
    if (entry.index !== this.lastIndex + 1 || entry.term < this.lastTerm) {
      const { index, term } = entry
      const { lastIndex, lastTerm } = this
      assert(false, 'entries are not contiguous', { index, term, lastIndex, lastTerm })
    }
    this.#entries.push(entry)
    this.#unappliedBytes += entry.data.length
    if (entry.type === 'EntryConfChange') this.#confChanges.push(entry)
  }

  #checkPositions(): void {
    const holds =
      this.#snapshotIndex <= this.#evicted &&
      this.#snapshotIndex <= this.#applied &&
      this.#evicted <= Math.min(this.#committed, this.#durable) &&
      this.#applied <= this.#applying &&
      this.#applying <= this.#committed &&
      this.#committed <= this.lastIndex &&
      this.#applying <= this.#durable &&
      this.#durable <= this.lastIndex
    if (holds) return
    assert(false, 'the marks of the log are out of order', {
      snapshotIndex: this.#snapshotIndex,
      evicted: this.#evicted,
      applied: this.#applied,
      applying: this.#applying,
      committed: this.#committed,
      durable: this.#durable,
      lastIndex: this.lastIndex,
    })
  }
}
