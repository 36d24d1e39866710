/**
 * Finds out from the history whether a writer that has died has left a folder's settings. Its
 * markers have expired, so the present keys look like any others.
 */

import type { Key } from '../../base/key.ts'
import { isMarkerKey } from '../../base/marker-keys.ts'
import type { KeyValue } from '../../codec/generated/mvccpb.ts'
import { isRefusal } from '../errors/refusals.ts'
import type { EtcdClient } from '../etcd-client.ts'
import { keyPages, wirePrefix, type RangeReader } from '../reads/key-pages.ts'
import { byRevision, watchOnce } from '../watches/watch.ts'
import type { FolderState } from './config-layers.ts'

const PROGRESS_MS = 100

/**
 * Returns the revision before that write. Returns undefined if the last put was not part of an
 * unfinished write, or if a compaction has removed the evidence.
 */
export async function revisionBeforeDeadWrite(
  client: EtcdClient,
  folders: readonly Key[],
  { revision, writtenAt }: FolderState,
): Promise<number | undefined> {
  if (!writtenAt) return undefined
  try {
    const markers = await markersAt(client, folders, writtenAt)
    const key = markers[0]?.key
    if (key === undefined) return undefined
    const before = Math.min(...markers.map(({ createRevision }) => createRevision)) - 1
    // This throws if that revision is compacted.
    await client.kv.range({ key, revision: before, countOnly: true })
    return (await isAbandoned(client, folders, writtenAt, revision)) ? before : undefined
  } catch (error) {
    if (isRefusal(error, 'compacted')) return undefined
    throw error
  }
}

/** Returns the markers of the writes that were under way at a revision. */
async function markersAt(
  { kv }: EtcdClient,
  folders: readonly Key[],
  revision: number,
): Promise<KeyValue[]> {
  const names: RangeReader = { range: (request) => kv.range({ ...request, keysOnly: true }) }
  const markers: KeyValue[] = []
  for (const folder of folders) {
    for await (const page of keyPages(names, wirePrefix(folder), revision))
      markers.push(...page.filter(({ key, version }) => isMarkerKey(key) && version === 1))
  }
  return markers
}

/** Whether a marker has gone between two revisions, and no write has finished. */
async function isAbandoned(
  client: EtcdClient,
  folders: readonly Key[],
  startRevision: number,
  endRevision: number,
): Promise<boolean> {
  const watches = folders.map((folder) => ({ ...wirePrefix(folder), startRevision }))
  let hasExpired = false
  for await (const { response } of watchOnce(client, watches, { progressMs: PROGRESS_MS })) {
    if (response.canceled) return false
    for (const { record, isDeleted } of [...byRevision(response.events).values()].flat()) {
      if (!isMarkerKey(record.key)) continue
      if (record.value.length > 0) return false
      hasExpired ||= isDeleted
    }
    const isProgress = !response.created && response.events.length === 0
    if (hasExpired && isProgress && (response.header?.revision ?? 0) >= endRevision) return true
  }
  return false
}
