/** Remembers which of a follower's folders are half-written, until their settings change. */

import { isRefusal } from '../errors/refusals.ts'
import type { EtcdClient } from '../etcd-client.ts'
import { wirePrefix } from '../reads/key-pages.ts'
import { entriesOf, type FolderCache, type FolderState, type Layer } from './config-layers.ts'
import { revisionBeforeDeadWrite, type ReadFolder } from './dead-write.ts'
import { fingerprintOf } from './setback-guard.ts'

export class UnfinishedLayers {
  /** The fingerprint of each layer that a dead writer has left, and '' for the others. */
  prints: string[] = []
  readonly #client: EtcdClient
  /** For each layer that is being written, the first revision at which that was seen. */
  readonly #markedAt = new Map<number, number>()

  constructor(client: EtcdClient) {
    this.#client = client
  }

  /** Returns the revision before the earliest dead write, unless that is compacted. */
  async revisionBefore(cache: FolderCache, revision: number): Promise<number | undefined> {
    let before: number | undefined
    for (const layer of cache.layers.filter(({ isWriting }) => !isWriting)) {
      const found = await revisionBeforeDeadWrite(this.#client, readOf(layer, revision))
      if (found === undefined || found >= (before ?? Infinity)) continue
      const probe = { ...wirePrefix(layer.folder), revision: found, countOnly: true }
      try {
        await this.#client.kv.range(probe)
        before = found
      } catch (error) {
        if (!isRefusal(error, 'compacted')) throw error
      }
    }
    return before
  }

  /** Runs after each change. Returns true if it has found that a writer has died. */
  async observe(cache: FolderCache, revision: number): Promise<boolean> {
    let hasFound = false
    for (const [index, layer] of cache.layers.entries()) {
      const markedAt = this.#markedAt.get(index)
      if (layer.isDone) this.prints[index] = ''
      if (layer.isWriting) this.#markedAt.set(index, markedAt ?? revision)
      if (layer.isWriting || markedAt === undefined) continue
      // The watches are not in step, so a follower may miss the end of a write that has finished.
      const read = readOf(layer, revision, markedAt)
      const isDead =
        !layer.isDone && (await revisionBeforeDeadWrite(this.#client, read)) !== undefined
      this.prints[index] = isDead ? printOf(entriesOf(layer)) : ''
      this.#markedAt.delete(index)
      hasFound ||= isDead
    }
    return hasFound
  }

  /** Returns the fingerprints if a layer of this state is still as its dead writer has left it. */
  of({ layers }: FolderState): readonly string[] | undefined {
    this.prints = layers.map((entries, index) => {
      const print = this.prints[index]
      return print && print === printOf(entries) ? print : ''
    })
    return this.prints.some(Boolean) ? [...this.prints] : undefined
  }
}

function readOf({ folder, settings }: Layer, revision: number, markedAt = 0): ReadFolder {
  const writtenAt = settings.reduce((last, one) => Math.max(last, one.modRevision), markedAt)
  return { folder, revision, count: settings.length, writtenAt }
}

function printOf(entries: FolderState['layers'][number]): string {
  return fingerprintOf({ revision: 0, layers: [entries] })
}
