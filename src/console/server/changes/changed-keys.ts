/** Sorts the keys that changed after a revision into folders, large deletions and busy keys. */

import type { KeyRange } from '../../../base/key-range.ts'
import type { Key } from '../../../base/key.ts'
import { countUpTo, entryAt, isLive, newestMain, type KeyIndex } from '../../../mvcc/key-index.ts'
import { firstReadable, visitChanged } from '../../../mvcc/past-changes.ts'
import type { TreeIndex } from '../../../mvcc/tree-index.ts'
import type { Yield } from '../../../server/reads/sliced-reads.ts'
import { FolderGroups, KeyGroup, type ChangedKey } from './folder-groups.ts'

/** A key is busy if it changed this often after `busyAfter`. */
const BUSY_CHANGES = 30
/** A revision that deleted this many keys is one group, so that one Undo restores them all. */
const DELETION_KEYS = 5
/** Grouping a key costs about as much as reading this many changes. */
const KEY_WORK = 2

export interface KeyQuery {
  readonly prefix: Key
  /** The readable parts of the prefix, in order. */
  readonly ranges: readonly KeyRange[]
  readonly after: number
  readonly busyAfter: number
  /** The caller pins this revision. */
  readonly compacted: number
  readonly limit: number
}

export interface DeletedKeyGroup {
  readonly revision: number
  readonly first: Key
  last: Key
  keyCount: number
}

export interface ChangedKeys {
  readonly keyCount: number
  readonly folders: readonly KeyGroup[]
  readonly deletions: readonly DeletedKeyGroup[]
  readonly busy: KeyGroup
}

export async function changedKeys(
  index: TreeIndex,
  query: KeyQuery,
  yieldTurn: Yield,
): Promise<ChangedKeys> {
  const visitAll = async (visit: (key: Key, entries: KeyIndex) => number): Promise<void> => {
    const visitKept = (key: Key, entries: KeyIndex): number =>
      firstReadable(entries, query.compacted) < countUpTo(entries, Infinity)
        ? visit(key, entries)
        : 1
    for (const range of query.ranges) {
      await visitChanged(index, range, () => query.after, visitKept, yieldTurn)
    }
  }
  const deletedAt = new Map<number, number>()
  await visitAll((_key, entries) => {
    const revision = newestMain(entries)
    if (!isLive(entries)) deletedAt.set(revision, (deletedAt.get(revision) ?? 0) + 1)
    return 1
  })
  const folders = new FolderGroups(query.prefix, query.limit)
  const busy = new KeyGroup(query.prefix, query.limit)
  const deletions = new Map<number, DeletedKeyGroup>()
  let keyCount = 0
  await visitAll((key, entries) => {
    const revision = newestMain(entries)
    keyCount++
    if (!isLive(entries) && (deletedAt.get(revision) ?? 0) >= DELETION_KEYS) {
      const deletion = deletions.get(revision) ?? { revision, first: key, last: key, keyCount: 0 }
      deletion.last = key
      deletion.keyCount++
      deletions.set(revision, deletion)
      return 1
    }
    const isBusy = isLive(entries) && countAfter(entries, query.busyAfter) >= BUSY_CHANGES
    const group = isBusy ? busy : folders
    group.add(latestChange(key, entries, query))
    return KEY_WORK
  })
  return { keyCount, folders: folders.finish(), deletions: [...deletions.values()], busy }
}

function latestChange(key: Key, entries: KeyIndex, { after, compacted }: KeyQuery): ChangedKey {
  const at = countUpTo(entries, Infinity) - 1
  const { main, sub, version, created } = entryAt(entries, at)
  const first = firstReadable(entries, compacted)
  const previous = version !== 1 && at > first ? entryAt(entries, at - 1) : undefined
  const count = Math.min(countAfter(entries, after), at + 1 - first)
  return { key, main, sub, version, created, previous, count }
}

function countAfter(entries: KeyIndex, revision: number): number {
  return countUpTo(entries, Infinity) - countUpTo(entries, revision)
}
