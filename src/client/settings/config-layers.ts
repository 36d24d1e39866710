/** Reads the settings of several folders, and merges them. */

import { isDeepStrictEqual } from 'node:util'
import type { Key } from '../../base/key.ts'
import type { KeyValue } from '../../codec/generated/mvccpb.ts'
import type { Bytes } from '../../transfer/byte-text.ts'
import { byKey, type FileEntry } from '../../transfer/file-keys.ts'
import type { EtcdClient } from '../etcd-client.ts'
import { wirePrefix } from '../reads/key-pages.ts'
import { RangeCache } from '../watches/range-cache.ts'

export interface FolderState {
  readonly revision: number
  /** The keys of each folder, in key order, by their names below the folder. */
  readonly layers: readonly (readonly FileEntry[])[]
  /** The revision of the last put of a setting. The cache file does not keep it. */
  readonly writtenAt?: number
  /** Set on a state that outlives its cluster: the fingerprint of the state that came back. */
  readonly refused?: string | undefined
}

interface Setting extends FileEntry {
  readonly modRevision: number
}

export class FolderCache extends RangeCache<Setting> {
  constructor(client: EtcdClient, folders: readonly Key[]) {
    const sources = folders.map((folder) => ({
      range: wirePrefix(folder),
      parse: ({ key, value, lease, modRevision }: KeyValue): Setting | undefined => {
        // Locks and instances come and go with their leases, and are not settings.
        if (lease !== 0n) return undefined
        const text = Buffer.from(value).toString('latin1') as Bytes
        return { key: key.slice(folder.length) as Bytes, value: text, modRevision }
      },
    }))
    super(client, sources)
  }

  /** `lastPut` covers a put whose key has been deleted since. */
  state(revision: number, lastPut = 0): FolderState {
    const { values } = this
    const writtenAt = values.flat().reduce((last, one) => Math.max(last, one.modRevision), lastPut)
    const layers = values.map((all) => all.map(({ key, value }) => ({ key, value })).sort(byKey))
    return { revision, layers, writtenAt }
  }
}

export function hasSameLayers(one: FolderState, other: FolderState): boolean {
  return isDeepStrictEqual(one.layers, other.layers)
}

/** Returns the keys in order. A later layer's key replaces the same key, as in `quorate export`. */
export function mergeLayers(layers: readonly (readonly FileEntry[])[]): readonly FileEntry[] {
  const latest = new Map(layers.flat().map((entry) => [entry.key, entry]))
  return [...latest.values()].sort(byKey)
}
