/** Follows some folders: their whole contents now, and after each revision that changes them. */

import type { Key } from '../../base/key.ts'
import type { Bytes } from '../../transfer/byte-text.ts'
import { byKey, type FileEntry } from '../../transfer/file-keys.ts'
import type { EtcdClient } from '../etcd-client.ts'
import { keyPages, wirePrefix } from '../key-pages.ts'
import { byRevision, cancelReasonOf, watchOnce, type RecordEvent } from '../watch.ts'

export interface FolderState {
  readonly revision: number
  /** The keys of each folder, in key order, by their names below the folder. */
  readonly layers: readonly (readonly FileEntry[])[]
  /** The revision of the last put of a setting. The cache does not keep it. */
  readonly writtenAt?: number
  /** Set on a state that outlives its cluster: the fingerprint of the state that came back. */
  readonly refused?: string | undefined
}

export type FolderUpdate =
  | { readonly type: 'read' | 'changed'; readonly state: FolderState }
  | { readonly type: 'watching' }
  | { readonly type: 'cancelled'; readonly reason: string }

/**
 * Ends when the server cancels the watch, and throws when the member fails. The caller then starts
 * again, and that new read covers a compaction and a restored cluster alike.
 *
 * Several folders need a watch each, because the user may not read the keys between them. Those
 * watches are not in step, so after a change all folders are read again at its revision.
 */
export async function* folderStates(
  client: EtcdClient,
  folders: readonly Key[],
  signal: AbortSignal,
): AsyncGenerator<FolderUpdate, void> {
  const ranges = folders.map(wirePrefix)
  let revision = (await client.kv.range({ ...ranges[0], countOnly: true })).header?.revision ?? 0
  const readAll = (): Promise<FolderCopy[]> =>
    Promise.all(folders.map((folder) => readFolder(client, folder, revision)))
  let copies = await readAll()
  const state = (): FolderState => ({
    revision,
    layers: copies.map((copy) => copy.entries()),
    writtenAt: Math.max(...copies.map((copy) => copy.writtenAt)),
  })
  yield { type: 'read', state: state() }

  // Starting at the next revision could miss a deletion: see watch.ts.
  const watches = ranges.map((range) => ({ ...range, startRevision: revision }))
  let created = 0
  for await (const { response } of watchOnce(client, watches, { signal })) {
    if (response.canceled) {
      yield { type: 'cancelled', reason: cancelReasonOf(response) }
      return
    }
    if (response.created && ++created === watches.length) yield { type: 'watching' }
    for (const [changedAt, changes] of byRevision(response.events)) {
      if (changedAt <= revision) continue
      const hasChanged = copies[Number(response.watchId)]?.apply(changes)
      if (hasChanged !== true) continue
      revision = changedAt
      if (folders.length > 1) copies = await readAll()
      yield { type: 'changed', state: state() }
    }
  }
}

export async function readFolder(
  client: EtcdClient,
  folder: Key,
  revision: number,
): Promise<FolderCopy> {
  const copy = new FolderCopy(folder)
  for await (const page of keyPages(client.kv, wirePrefix(folder), revision)) {
    copy.apply(page.map((record) => ({ record, isDeleted: false })))
  }
  return copy
}

class FolderCopy {
  writtenAt = 0
  readonly #folder: Key
  readonly #values = new Map<Bytes, Bytes>()

  constructor(folder: Key) {
    this.#folder = folder
  }

  /** Returns whether any of the changes concerns a setting. */
  apply(changes: readonly Omit<RecordEvent, 'kv'>[]): boolean {
    let hasChanged = false
    for (const { record, isDeleted } of changes) {
      const name = record.key.slice(this.#folder.length) as Bytes
      // Locks and instances come and go with their leases, and are not settings.
      const isSetting = !isDeleted && record.lease === 0n
      hasChanged ||= isSetting || this.#values.has(name)
      if (isSetting) this.writtenAt = Math.max(this.writtenAt, record.modRevision)
      if (isSetting) this.#values.set(name, Buffer.from(record.value).toString('latin1') as Bytes)
      else this.#values.delete(name)
    }
    return hasChanged
  }

  entries(): FileEntry[] {
    const entries = [...this.#values].map(([key, value]) => ({ key, value }))
    return entries.sort(byKey)
  }
}
