/**
 * Keeps a program's settings when its cluster has gone back, as after a lost disk.
 *
 * A lower revision proves that. But other writers soon raise the revision of a new cluster, so a
 * folder that has become empty counts too, unless the cluster's history shows that it once had the
 * keys. The guard trusts the cluster again once somebody has written the settings there.
 */

import { createHash } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import type { Key } from '../../base/key.ts'
import type { EtcdClient } from '../etcd-client.ts'
import { isRefusal } from '../refusals.ts'
import { FolderCache, type FolderState } from './config-layers.ts'

/** Changes with any write to the settings, even one that repeats a value. */
export function fingerprintOf({ layers, writtenAt }: FolderState): string {
  return createHash('sha256')
    .update(JSON.stringify([layers, writtenAt]))
    .digest('hex')
}

export class SetbackGuard {
  readonly #client: EtcdClient
  readonly #folders: readonly Key[]

  constructor(client: EtcdClient, folders: readonly Key[]) {
    this.#client = client
    this.#folders = folders
  }

  /** Whether `state` may replace `known`. `isFresh` marks a first read, as opposed to an event. */
  async admits(state: FolderState, known: FolderState, isFresh: boolean): Promise<boolean> {
    if (known.refused === undefined) return !isFresh || !(await this.#hasGoneBack(state, known))
    // The shared folder may be loaded before the stage's, and must not apply alone.
    return fingerprintOf(state) !== known.refused && this.#emptied(state, known).length === 0
  }

  async #hasGoneBack(state: FolderState, known: FolderState): Promise<boolean> {
    if (isDeepStrictEqual(state.layers, known.layers)) return false
    if (state.revision < known.revision) return true
    const [emptied] = this.#emptied(state, known)
    if (emptied === undefined) return false
    try {
      const past = new FolderCache(this.#client, [emptied])
      await past.load(known.revision)
      return past.values.flat().length === 0
    } catch (error) {
      if (!isRefusal(error, 'compacted')) throw error
      // People remove a stage's last override, but hardly all settings of a running program.
      return state.layers.every((layer) => layer.length === 0)
    }
  }

  #emptied(state: FolderState, known: FolderState): Key[] {
    const isEmpty = ({ layers }: FolderState, i: number): boolean => layers[i]?.length === 0
    return this.#folders.filter((_, i) => isEmpty(state, i) && !isEmpty(known, i))
  }
}
