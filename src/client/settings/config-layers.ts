/** Reads the settings of several folders, and merges them. */

import { isDeepStrictEqual } from 'node:util'
import type { Key } from '../../base/key.ts'
import { isMarkerKey } from '../../base/marker-keys.ts'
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
  /** Set if a dead writer has left these settings, or in the cache file, later ones. */
  readonly unfinished?: readonly string[] | undefined
  /** Set on a state that outlives its cluster: the fingerprint of the state that came back. */
  readonly refused?: string | undefined
}

interface Setting extends FileEntry {
  readonly type: 'setting'
  readonly modRevision: number
}

/** See marker-keys.ts. */
interface Marker {
  readonly type: 'writing' | 'done'
}

export interface Layer {
  readonly folder: Key
  readonly settings: readonly Setting[]
  /** Whether it has a marker of a write that is under way, and one of a write that has finished. */
  readonly isWriting: boolean
  readonly isDone: boolean
}

export class FolderCache extends RangeCache<Setting | Marker> {
  readonly #folders: readonly Key[]

  constructor(client: EtcdClient, folders: readonly Key[]) {
    const sources = folders.map((folder) => ({
      range: wirePrefix(folder),
      parse: ({ key, value, lease, modRevision }: KeyValue): Setting | Marker | undefined => {
        // Locks and instances come and go with their leases, and are not settings.
        if (lease !== 0n && !isMarkerKey(key)) return undefined
        if (lease !== 0n) return { type: value.length === 0 ? 'writing' : 'done' }
        const text = Buffer.from(value).toString('latin1') as Bytes
        return { type: 'setting', key: key.slice(folder.length) as Bytes, value: text, modRevision }
      },
    }))
    super(client, sources)
    this.#folders = folders
  }

  get layers(): Layer[] {
    const { values } = this
    return this.#folders.map((folder, index) => {
      const all = values[index] ?? []
      const has = (marker: Marker['type']): boolean => all.some(({ type }) => type === marker)
      const settings = all.filter((one) => one.type === 'setting')
      return { folder, settings, isWriting: has('writing'), isDone: has('done') }
    })
  }

  /**
   * Returns undefined while a write is under way. `lastPut` covers a put whose key has been deleted
   * since.
   */
  state(revision: number, lastPut = 0): FolderState | undefined {
    const { layers } = this
    if (layers.some(({ isWriting }) => isWriting)) return undefined
    const writtenAt = layers
      .flatMap(({ settings }) => settings)
      .reduce((last, one) => Math.max(last, one.modRevision), lastPut)
    return { revision, layers: layers.map(entriesOf), writtenAt }
  }
}

export function entriesOf({ settings }: Layer): FileEntry[] {
  return settings.map(({ key, value }) => ({ key, value })).sort(byKey)
}

export function hasSameLayers(one: FolderState, other: FolderState): boolean {
  return isDeepStrictEqual(one.layers, other.layers)
}

/** Returns the keys in order. A later layer's key replaces the same key, as in `quorate export`. */
export function mergeLayers(layers: readonly (readonly FileEntry[])[]): readonly FileEntry[] {
  const latest = new Map(layers.flat().map((entry) => [entry.key, entry]))
  return [...latest.values()].sort(byKey)
}
