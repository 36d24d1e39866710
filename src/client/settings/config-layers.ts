/** Reads the settings of several folders, and merges them. */

import { isDeepStrictEqual } from 'node:util'
import type { Key } from '../../base/key.ts'
import { isMarkerKey, revisionBefore } from '../../base/marker-keys.ts'
import type { KeyValue } from '../../codec/generated/mvccpb.ts'
import type { Bytes } from '../../transfer/byte-text.ts'
import { byKey, type FileEntry } from '../../transfer/file-keys.ts'
import type { EtcdClient } from '../etcd-client.ts'
import { isRefusal } from '../errors/refusals.ts'
import { wirePrefix } from '../reads/key-pages.ts'
import { RangeCache } from '../watches/range-cache.ts'

export interface FolderState {
  readonly revision: number
  /** The keys of each folder, in key order, by their names below the folder. */
  readonly layers: readonly (readonly FileEntry[])[]
  /** The revision of the last put of a setting. The cache file does not keep it. */
  readonly writtenAt?: number
  /** Set if a dead writer has left these settings: the revision before its write. */
  readonly beforeWrite?: number | undefined
  /** The last whole state, if a follower has missed it. */
  readonly earlier?: FolderState | undefined
  /** Set on a state that outlives its cluster: the fingerprint of the state that came back. */
  readonly refused?: string | undefined
}

interface Setting extends FileEntry {
  readonly type: 'setting'
  readonly modRevision: number
}

/** See marker-keys.ts. */
interface Marker {
  readonly type: 'marker'
  readonly isLeased: boolean
  readonly createRevision: number
}

export class FolderCache extends RangeCache<Setting | Marker> {
  constructor(client: EtcdClient, folders: readonly Key[]) {
    const sources = folders.map((folder) => ({
      range: wirePrefix(folder),
      parse: (record: KeyValue): Setting | Marker | undefined => {
        const { key, value, lease, createRevision, modRevision } = record
        if (isMarkerKey(key)) return { type: 'marker', isLeased: lease !== 0n, createRevision }
        // Locks and instances come and go with their leases, and are not settings.
        if (lease !== 0n) return undefined
        const text = Buffer.from(value).toString('latin1') as Bytes
        return { type: 'setting', key: key.slice(folder.length) as Bytes, value: text, modRevision }
      },
    }))
    super(client, sources)
  }

  /**
   * Returns undefined while a write is under way. `lastPut` covers a put whose key has been deleted
   * since.
   */
  state(revision: number, lastPut = 0): FolderState | undefined {
    const { values } = this
    const markers = markersIn(values)
    if (markers.some(({ isLeased }) => isLeased)) return undefined
    const settings = values.map((layer) => layer.filter((one) => one.type === 'setting'))
    const writtenAt = settings
      .flat()
      .reduce((last, one) => Math.max(last, one.modRevision), lastPut)
    const layers = settings.map((all) => all.map(({ key, value }) => ({ key, value })).sort(byKey))
    return { revision, layers, writtenAt, beforeWrite: revisionBefore(markers) }
  }

  /** Reads the last state without markers up to `revision`, unless that is compacted. */
  async wholeState(revision: number): Promise<FolderState | undefined> {
    try {
      await this.load(revision)
    } catch (error) {
      if (isRefusal(error, 'compacted')) return undefined
      throw error
    }
    const before = revisionBefore(markersIn(this.values))
    return before === undefined ? this.state(revision) : this.wholeState(before)
  }
}

function markersIn(layers: readonly (readonly (Setting | Marker)[])[]): Marker[] {
  return layers.flatMap((layer) => layer.filter((one) => one.type === 'marker'))
}

export function hasSameLayers(one: FolderState, other: FolderState): boolean {
  return isDeepStrictEqual(one.layers, other.layers)
}

/** Returns the keys in order. A later layer's key replaces the same key, as in `quorate export`. */
export function mergeLayers(layers: readonly (readonly FileEntry[])[]): readonly FileEntry[] {
  const latest = new Map(layers.flat().map((entry) => [entry.key, entry]))
  return [...latest.values()].sort(byKey)
}
