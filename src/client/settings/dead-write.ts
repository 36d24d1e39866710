/**
 * Finds out from the history whether a writer that has died has left a folder half-written. Its
 * markers have expired, so the present keys look like any others.
 */

import type { Key } from '../../base/key.ts'
import { isMarkerKey } from '../../base/marker-keys.ts'
import { decodeKeyValue, Event_EventType, type KeyValue } from '../../codec/generated/mvccpb.ts'
import { isRefusal } from '../errors/refusals.ts'
import type { EtcdClient } from '../etcd-client.ts'
import { keyPages, wirePrefix, type RangeReader } from '../reads/key-pages.ts'
import { watchOnce } from '../watches/watch.ts'

export const UNFINISHED = 'an apply or a revert has stopped halfway; run it again, or undo it'
const PROGRESS_MS = 100

/** A folder as it is at `revision`, when it has no empty marker. */
export interface ReadFolder {
  readonly folder: Key
  readonly revision: number
  /** The number of its keys without a lease. */
  readonly count: number
  /** The revision of the last put of such a key, or a later one at which a write was under way. */
  readonly writtenAt: number
}

/**
 * Returns the revision before the dead write. Returns undefined if there is none, or if a
 * compaction or a restore has removed the evidence.
 */
export async function revisionBeforeDeadWrite(
  client: EtcdClient,
  read: ReadFolder,
): Promise<number | undefined> {
  const markers = await markersOf(client, read).catch((error: unknown) => {
    if (isRefusal(error, 'compacted', 'future')) return []
    throw error
  })
  if (markers.length === 0 || !(await isAbandoned(client, read))) return undefined
  return Math.min(...markers.map(({ createRevision }) => createRevision)) - 1
}

/** Returns the markers of the writes that were under way at `writtenAt`, and are gone now. */
async function markersOf({ kv }: EtcdClient, read: ReadFolder): Promise<KeyValue[]> {
  const { folder, count, writtenAt: revision } = read
  if (revision === 0) return []
  // All present keys existed then, so an equal count spares reading the folder again.
  const range = wirePrefix(folder)
  if ((await kv.range({ ...range, revision, countOnly: true })).count === count) return []
  const names: RangeReader = { range: (request) => kv.range({ ...request, keysOnly: true }) }
  const markers: KeyValue[] = []
  for await (const page of keyPages(names, range, revision)) {
    for (const marker of page.filter(({ key, version }) => isMarkerKey(key) && version === 1)) {
      // A mirror copies a marker without its lease, and the history would never show its end.
      const now = await kv.range({ key: marker.key, revision: read.revision, countOnly: true })
      if (now.count === 0) markers.push(marker)
    }
  }
  return markers
}

/** Whether a marker has expired, no write has finished, and nobody has deleted a setting since. */
async function isAbandoned(client: EtcdClient, read: ReadFolder): Promise<boolean> {
  const watch = { ...wirePrefix(read.folder), startRevision: read.writtenAt, prevKv: true }
  let hasExpired = false
  for await (const { response } of watchOnce(client, [watch], { progressMs: PROGRESS_MS })) {
    if (response.canceled) return false
    for (const { type, kv, prevKv } of response.events) {
      if (kv === undefined) continue
      const { key, value, modRevision } = decodeKeyValue(kv)
      if (modRevision > read.revision) return hasExpired
      if (isMarkerKey(key)) {
        if (value.length > 0) return false
        hasExpired ||= type === Event_EventType.DELETE
      } else if (hasExpired && prevKv && decodeKeyValue(prevKv).lease === 0n) return false
    }
    const isProgress = !response.created && response.events.length === 0
    if (hasExpired && isProgress && (response.header?.revision ?? 0) >= read.revision) return true
  }
  return false
}
