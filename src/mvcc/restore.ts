/**
 * Rebuilds the key index from the backend at startup, and deletes the records that are newer than
 * the checkpoint, which the Raft log replays.
 *
 * Compacted records stay out of the index, so it never sees a history with holes. Any subset of
 * them may remain, because space is reclaimed in no particular order. Records of a finished index
 * compaction are discarded at once, so that they never count as in use. An unfinished index
 * compaction discards the others in the background, while the member already serves.
 */

import { assert } from '../base/assert.ts'
import type { Key } from '../base/key.ts'
import type { Backend, BackendRecord } from '../base/ports.ts'
import { isRevisionMark, StoredFields } from './kv.ts'
import {
  isLive,
  newestMain,
  restoredIndex,
  withPut,
  withTombstone,
  type KeyIndex,
} from './key-index.ts'
import { Leftovers } from './leftovers.ts'
import { decodeRevision, encodeRevisionParts, type Revision } from './revision.ts'
import { TreeIndex } from './tree-index.ts'

/** The store's revisions, as saved in a checkpoint. */
export interface StoreMarks {
  readonly revision: number
  /** -1 when never compacted. */
  readonly compactedRevision: number
  /** The target of the newest finished index compaction; -1 for none. */
  readonly finishedCompactRevision: number
}

/** Called for every kept put and delete, in revision order. `lease` is 0n if the key has none. */
export type OnRestoredLease = (key: Key, lease: bigint) => void

export interface RestoredIndex {
  readonly index: TreeIndex
  readonly leftovers: Leftovers
}

/**
 * An index that was saved while the store kept changing. It has all entries up to `revision`, and
 * some up to `lastRevision`. The backend still has every record in it, and every later one.
 */
export interface SavedIndex {
  readonly index: TreeIndex
  readonly revision: number
  readonly lastRevision: number
}

/**
 * With a `saved` index, reads only the records after it, and leaves any index compaction to the
 * caller.
 */
export async function restoreIndex(
  backend: Backend,
  marks: StoreMarks,
  onSlice?: (index: TreeIndex, sharedBytes: number) => Promise<void>,
  onLease?: OnRestoredLease,
  saved?: SavedIndex,
  replaced?: TreeIndex,
): Promise<RestoredIndex> {
  const restore = new IndexRestore(backend, marks, onLease, saved)
  const start = saved && encodeRevisionParts(saved.revision + 1, 0, false)
  let isPacked = false
  for await (const batch of backend.readAll(start)) {
    for (const record of batch) restore.add(record, replaced)
    isPacked ||= saved === undefined && restore.index.packIfLarge()
    await onSlice?.(restore.index, restore.sharedBytes)
  }
  return { index: restore.index, leftovers: restore.leftovers }
}

/** Builds the index: `add` every record in revision order. */
export class IndexRestore {
  readonly index: TreeIndex
  readonly leftovers: Leftovers
  /** The length of the keys that the index shares with the one that it replaces. */
  sharedBytes = 0
  readonly #backend: Pick<Backend, 'delete' | 'discard'>
  readonly #marks: StoreMarks
  readonly #onLease: OnRestoredLease | undefined
  /** The fields of the record that is being added. */
  readonly #kv: StoredFields
  /** The saved index may already contain records up to this revision; -1 without one. */
  readonly #savedUntil: number
  /** Later records are all added to the index. */
  readonly #indexCompactedRevision: number

  constructor(
    backend: Pick<Backend, 'delete' | 'discard'>,
    marks: StoreMarks,
    onLease?: OnRestoredLease,
    saved?: SavedIndex,
  ) {
    this.index = saved?.index ?? new TreeIndex()
    this.#savedUntil = saved?.lastRevision ?? -1
    this.#indexCompactedRevision = saved?.revision ?? marks.compactedRevision
    this.leftovers = new Leftovers()
    this.#backend = backend
    this.#marks = marks
    this.#onLease = onLease
    this.#kv = new StoredFields()
  }

  /**
   * The new index shares its keys with the `replaced` one, because both are in memory for a while.
   */
  add(record: BackendRecord, replaced?: TreeIndex): void {
    const { revision, tombstone } = decodeRevision(record.key)
    if (revision.main > this.#marks.revision) {
      this.#backend.delete(record.key)
      return
    }
    if (isRevisionMark(record.value)) return
    const kv = this.#kv
    kv.read(record.value)
    const shared = replaced?.shared(kv.key)
    // The table of leases keeps the key too.
    kv.key = shared ?? (kv.lease === 0n ? undefined : this.index.shared(kv.key)) ?? kv.key
    this.#onLease?.(kv.key, kv.lease)
    const isAfterCompaction = revision.main > this.#indexCompactedRevision
    const known = this.index.locate(kv.key)
    if (known === undefined && shared !== undefined) this.sharedBytes += shared.length
    if (revision.main <= this.#savedUntil && known !== undefined && hasEntry(known, revision))
      return
    if (known !== undefined && isAfterCompaction) {
      this.#addNext(known, revision, tombstone)
      return
    }
    if (known !== undefined) this.#drop(known, revision.main)
    this.#setOldest(known, revision, tombstone)
  }

  /** Sets a key's first entry: its last at or below the compacted revision, or its first above. */
  #setOldest(known: KeyIndex | undefined, { main, sub }: Revision, tombstone: boolean): void {
    const { key, version, createRevision } = this.#kv
    const isDead = tombstone && main < this.#marks.compactedRevision
    const oldest = restoredIndex(main, sub, tombstone ? 0 : version, createRevision)
    if (isDead && main <= this.#indexCompactedRevision) {
      // At once, because the backend may hold more compacted keys than fit into memory.
      this.#drop(oldest, Infinity)
      this.index.delete(key)
    } else this.index.place(oldest, known !== undefined && isLive(known))
  }

  /** Adds an entry above the compacted revision. It must follow the previous one without a gap. */
  #addNext(known: KeyIndex, { main, sub }: Revision, tombstone: boolean): void {
    const wasLive = isLive(known)
    if (tombstone) {
      this.index.place(withTombstone(known, main, sub), wasLive)
      return
    }
    const next = withPut(known, main, sub)
    this.index.place(next, wasLive)
    const { version, createRevision } = this.#kv
    if (next.version === version && next.created === createRevision) return
    assert(false, 'no record is missing in the backend', {
      main,
      version,
      expected: next.version,
    })
  }

  /** `nextMain` is the revision of the key's next record. */
  #drop(index: KeyIndex, nextMain: number): void {
    const main = newestMain(index)
    const sub = newestSub(index)
    const tombstone = !isLive(index)
    const finished = this.#marks.finishedCompactRevision
    const wasCompacted = nextMain <= finished || (tombstone && main < finished)
    if (wasCompacted) this.#backend.discard(encodeRevisionParts(main, sub, tombstone))
    else this.leftovers.add(main, sub, tombstone)
  }
}

/** A key's entries are added in order, so the index has all of them up to its newest. */
function hasEntry(index: KeyIndex, { main, sub }: Revision): boolean {
  const newest = newestMain(index)
  return main < newest || (main === newest && sub <= newestSub(index))
}

function newestSub(index: KeyIndex): number {
  return typeof index === 'number' ? 0 : index.sub
}
