/** Follows a folder: its whole contents now, and after each revision that changes it. */

import { endOfPrefix } from '../../base/key-range.ts'
import { ZERO_KEY, type Key } from '../../base/key.ts'
import { decodeKeyValue, Event_EventType as EventType, type KeyValue } from '../../codec/mvccpb.ts'
import type { Bytes } from '../../transfer/byte-text.ts'
import type { FileEntry } from '../../transfer/file-keys.ts'
import type { EtcdClient } from '../etcd-client.ts'
import { keyPages } from '../key-pages.ts'
import { watchOnce } from '../watch.ts'

export interface FolderState {
  readonly revision: number
  /** In key order, by their names below the folder. */
  readonly entries: readonly FileEntry[]
}

/**
 * Ends when the server cancels the watch, and throws when the member fails. The caller then starts
 * again, and that new read covers a compaction and a restored cluster alike.
 */
export async function* folderStates(
  client: EtcdClient,
  folder: Key,
  signal: AbortSignal,
): AsyncGenerator<FolderState, void> {
  const range = { key: folder || ZERO_KEY, rangeEnd: endOfPrefix(folder) ?? ZERO_KEY }
  const values = new Map<Bytes, Bytes>()
  const nameOf = ({ key }: KeyValue): Bytes => key.slice(folder.length) as Bytes
  // Locks and instances come and go with their leases, and are not settings.
  const store = (record: KeyValue): unknown =>
    record.lease === 0n
      ? values.set(nameOf(record), Buffer.from(record.value).toString('latin1') as Bytes)
      : values.delete(nameOf(record))
  const stateAt = (revision: number): FolderState => ({
    revision,
    entries: [...values]
      .map(([key, value]) => ({ key, value }))
      .sort((a, b) => (a.key < b.key ? -1 : 1)),
  })
  const start = (await client.kv.range({ ...range, countOnly: true })).header?.revision ?? 0
  for await (const page of keyPages(client.kv, range, start)) page.forEach(store)
  yield stateAt(start)
  for await (const { response } of watchOnce(client, [{ ...range, startRevision: start + 1 }], {
    signal,
  })) {
    if (response.canceled) return
    const events = response.events.flatMap(({ type, kv }) =>
      kv ? { type, record: decodeKeyValue(kv) } : [],
    )
    for (const [i, { type, record }] of events.entries()) {
      if (type === EventType.DELETE) values.delete(nameOf(record))
      else store(record)
      if (events[i + 1]?.record.modRevision !== record.modRevision)
        yield stateAt(record.modRevision)
    }
  }
}
