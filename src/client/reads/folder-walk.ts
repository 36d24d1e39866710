/**
 * Lists the keys and folders directly below a prefix, for `ls` and the console. It skips each
 * folder's contents.
 */

import { endOfPrefix } from '../../base/key-range.ts'
import { keyFromText, type Key } from '../../base/key.ts'
import type { RangeRequestInput, RangeResponse } from '../../codec/generated/etcdserverpb.ts'
import { decodeKeyValue } from '../../codec/generated/mvccpb.ts'
import { FIRST_KEYS, nextLimit, wirePrefix } from './key-pages.ts'

export const SLASH = keyFromText('/')

export interface FolderChild {
  /** The full name. A folder's ends with the separator. */
  readonly key: Key
  readonly isFolder: boolean
}

/**
 * Returns the key itself, or its folder. A separator right after the prefix belongs to the name, as
 * in `/registry/`.
 */
export function childOf(key: Key, prefix: Key, separator = SLASH): FolderChild {
  const at = key.indexOf(separator, prefix.length + 1)
  if (at === -1) return { key, isFolder: false }
  return { key: key.slice(0, at + separator.length) as Key, isFolder: true }
}

/** Returns the lowest key of any later child, if there can be one. */
export function keyAfter({ key, isFolder }: FolderChild): Key | undefined {
  return isFolder ? endOfPrefix(key) : (`${key}\0` as Key)
}

export interface FolderWalk {
  readonly revision: number
  pages(): AsyncGenerator<readonly FolderChild[]>
}

/** Reads all pages at `wantedRevision`, or with 0 at the current one. */
export async function walkFolder(
  range: (request: RangeRequestInput) => Promise<RangeResponse>,
  prefix: Key,
  wantedRevision = 0,
): Promise<FolderWalk> {
  const request = { ...wirePrefix(prefix), keysOnly: true }
  const first = await range({ ...request, revision: wantedRevision, limit: FIRST_KEYS })
  const revision = wantedRevision || (first.header?.revision ?? 0)

  async function* pages(): AsyncGenerator<readonly FolderChild[]> {
    for (let page = first; ;) {
      const children = page.kvs.map((record) => childOf(decodeKeyValue(record).key, prefix))
      yield children.filter(({ key }, at) => key !== children[at - 1]?.key)
      const last = children.at(-1)
      const key = last && keyAfter(last)
      if (!page.more || key === undefined) return
      // Pages grow among small folders, because etcd counts all the remaining keys for each one.
      const limit = children[0]?.key === last?.key ? FIRST_KEYS : nextLimit(page.kvs)
      page = await range({ ...request, key, revision, limit })
    }
  }
  return { revision, pages }
}
