/**
 * Lists the keys and folders directly below a prefix. Each entry costs one index lookup and one
 * count, whatever the folder's size, because the walk skips the folder's contents.
 */

import type { FolderResponse, FolderEntry } from '../api-types.ts'
import { endOfPrefix, prefixRange } from '../../base/key-range.ts'
import { keyFromText, type Key } from '../../base/key.ts'
import type { Store } from '../../mvcc/store.ts'
import type { Yield } from '../../server/consensus/sliced-reads.ts'
import { base64, startOfPage } from './prefix.ts'
import type { ConsoleRequest } from './console-request.ts'

const ENTRIES = 200
const ENTRIES_MAX = 1000
/** Entries per slice: about half a millisecond of work. */
const SLICE_ENTRIES = 100

export async function folderPage(
  store: Store,
  request: ConsoleRequest,
  yieldTurn: Yield,
): Promise<FolderResponse> {
  const prefix = request.key('prefix')
  const separator = request.key('separator') || keyFromText('/')
  const limit = request.limit('limit', ENTRIES, ENTRIES_MAX)
  const revision = store.currentRevision
  const count = store.count(prefixRange(prefix), revision)
  const end = endOfPrefix(prefix)
  const firstFrom = (start: Key | undefined): Key | undefined =>
    start === undefined ? undefined : store.versionsAt(start, end, store.currentRevision, 1)[0]?.key
  const entries: FolderEntry[] = []
  let key = firstFrom(startOfPage(prefix, request.key('after')))
  while (key !== undefined && entries.length < limit) {
    const folder = folderOf(key, prefix, separator)
    if (folder === undefined) {
      entries.push({ key: base64(key) })
      key = firstFrom(`${key}\0` as Key)
    } else {
      const keys = store.count(prefixRange(folder), store.currentRevision)
      entries.push({ key: base64(folder), count: keys })
      key = firstFrom(endOfPrefix(folder))
    }
    if (entries.length % SLICE_ENTRIES === 0) await yieldTurn()
  }
  return { revision, count, entries, next: key === undefined ? null : base64(key) }
}

/** Up to the next separator; one that comes first belongs to the name, as in `/registry/pods`. */
function folderOf(key: Key, prefix: Key, separator: Key): Key | undefined {
  const at = key.indexOf(separator, prefix.length + 1)
  return at === -1 ? undefined : (key.slice(0, at + separator.length) as Key)
}
